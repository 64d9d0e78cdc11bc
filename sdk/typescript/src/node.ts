// What only Node.js has. An import of `node:fs` would break bundles for browsers and Workers.

import { Sn17Error } from "./errors.js";

interface FileSystem {
    mkdir(path: string, options: { recursive: true }): Promise<unknown>;
    readFile(path: URL): Promise<Uint8Array>;
    writeFile(path: string, content: Uint8Array): Promise<void>;
    realpath(path: string): Promise<string>;
    stat(path: string): Promise<{ mode: number; isFile(): boolean }>;
    lstat(path: string): Promise<{ isSymbolicLink(): boolean }>;
    chmod(path: string, mode: number): Promise<void>;
    rename(from: string, to: string): Promise<void>;
    rm(path: string, options: { force: true }): Promise<void>;
}

interface Process {
    env?: Record<string, string | undefined>;
    getBuiltinModule?(name: string): unknown;
}

const process = (globalThis as { process?: Process }).process;

export function variable(name: string): string | undefined {
    return process?.env?.[name];
}

function fileSystem(otherwise: string): FileSystem {
    const files = process?.getBuiltinModule?.("node:fs/promises") as FileSystem | undefined;
    if (!files) {
        throw new Sn17Error(otherwise);
    }
    return files;
}

export function readFile(url: URL): Promise<Uint8Array> {
    return fileSystem("a `file:` URL needs Node.js 26 or later: pass a Blob here").readFile(url);
}

/** Replaces the file in one step, so that a failure leaves an earlier file whole. A pipe is written directly. */
export async function writeFile(path: string, content: Uint8Array): Promise<void> {
    const files = fileSystem("`save` needs Node.js 26 or later: use `download` here");
    const existing = await files.stat(path).catch(() => undefined);
    const target = await files.realpath(path).catch(() => path);
    const isUnresolvedLink = (await files.lstat(target).catch(() => undefined))?.isSymbolicLink();
    const folder = target.replace(/[^/\\]*$/, "");
    const partial = `${folder}.${crypto.randomUUID()}.partial`;
    try {
        if (isUnresolvedLink || (existing && !existing.isFile())) {
            return await files.writeFile(path, content);
        }
        await files.mkdir(folder || ".", { recursive: true });
        await files.writeFile(partial, content);
        if (existing) {
            await files.chmod(partial, existing.mode);
        }
        await files.rename(partial, target);
    } catch (cause) {
        await Promise.allSettled([files.rm(partial, { force: true })]);
        throw new Sn17Error(`cannot write ${path}: ${cause}`, { cause });
    }
}
