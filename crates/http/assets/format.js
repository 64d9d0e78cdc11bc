// Writes times and numbers as people read them.

import { element } from "./dom.js";

/** @type {[Intl.RelativeTimeFormatUnit, number][]} */
const UNITS = [
    ["day", 86400],
    ["hour", 3600],
    ["minute", 60],
];
const relative = new Intl.RelativeTimeFormat("en", { numeric: "auto" });
const moment = new Intl.DateTimeFormat("en", { dateStyle: "medium", timeStyle: "short" });
const weekday = new Intl.DateTimeFormat("en", { weekday: "short", hour: "numeric", minute: "2-digit" });
const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });

/**
 * How long ago something was, or how soon it will be, with the exact time as a tooltip.
 * @param {number | string} time Unix seconds, or a time as RFC 3339 writes it
 */
export function ago(time) {
    const date = new Date(typeof time === "number" ? time * 1000 : time);
    const secs = (date.getTime() - Date.now()) / 1000;
    const unit = UNITS.find(([, length]) => Math.abs(secs) >= length);
    const words = unit
        ? relative.format(Math.trunc(secs / unit[1]), unit[0])
        : secs > 5
          ? "in a moment"
          : "just now";
    return element("time", { datetime: date.toISOString(), title: moment.format(date) }, words);
}

/** A weekday with its time of day. @param {number} secs Unix seconds */
export const clock = (secs) => weekday.format(secs * 1000);

/** The local date and time, such as `2027-01-31 14:05:09`. Swedish writes them as ISO 8601 does. */
export const localTime = () => new Date().toLocaleString("sv");

/** A whole number with separated thousands. @param {number} value */
export const count = (value) => whole.format(value);

/**
 * A number with the noun that it counts.
 * @param {number} value
 * @param {string} noun
 */
export const counted = (value, noun) => `${count(value)} ${noun}${value === 1 ? "" : "s"}`;

/** A share from 0 to 1 in percent. @param {number} value */
export function percent(value) {
    const points = value * 100;
    return `${points > 0 && points < 9.95 ? points.toFixed(1) : Math.round(points)} %`;
}

/** The size of a file. @param {number} bytes */
export function size(bytes) {
    if (bytes >= 1e9) {
        return `${(bytes / 1e9).toFixed(1)} GB`;
    }
    return bytes < 1e6 ? `${Math.ceil(bytes / 1e3)} kB` : `${(bytes / 1e6).toFixed(1)} MB`;
}

/** How long something takes or took. @param {number} secs */
export function duration(secs) {
    const unit = UNITS.find(([, length]) => secs >= length);
    return unit ? counted(Math.floor(secs / unit[1]), unit[0]) : counted(Math.round(secs), "second");
}

/** A rating's change, with its sign. @param {number} points */
export function change(points) {
    const rounded = Math.round(points);
    return `${rounded === 0 ? "±" : rounded > 0 ? "+" : "−"}${Math.abs(rounded)}`;
}

/** @param {number} usd */
export function dollars(usd) {
    return usd.toLocaleString("en", {
        style: "currency",
        currency: "USD",
        maximumFractionDigits: usd < 0.1 ? 4 : 2,
    });
}

/** @param {import("./api.js").Cost} estimate */
export const cost = ({ calls, usd, unpriced_calls }) =>
    counted(calls, "paid call") +
    (usd === null ? "" : `, ${unpriced_calls ? "at least" : "about"} ${dollars(usd)}`);

/** The amount, or the number of calls if none has a price. @param {import("./api.js").Cost} estimate */
export function briefCost({ calls, usd, unpriced_calls }) {
    return usd === null ? counted(calls, "paid call") : `${unpriced_calls ? "at least " : ""}${dollars(usd)}`;
}

/** With a capital letter and a full stop. @param {string} text */
export const sentence = (text) =>
    text.charAt(0).toUpperCase() + text.slice(1).replace(/([^.!?\s])\s*$/, "$1.");
