//! The rules against tricks, with their limits and words. docs/operators/scoring.md says what each is for.
//!
//! The classifiers and limits come from the objects in `inputs/generated.json`, whose grades and near misses are model-labelled.

use std::collections::BTreeMap;

use sn17_score::Layer;
use sn17_score::tricks::{
    Broken, Classifier, Excuse, Flat, Ghost, Kind, Pictures, Rules, Writing, WrongColour,
};

use super::head;

pub(super) fn rules() -> Rules {
    Rules {
        look_around_below: 0.5,
        example_agreement_min: 0.2,
        ghost: Ghost { opaque_min: 0.6, cover_min: 0.15, excuse: see_through() },
        flat: Flat { paper_max: 0.9, excuse: flat() },
        // A sword may be flat, and no classifier knows every body. So the head alone refuses pictures where it is very sure.
        pictures: Pictures {
            board_from: 0.95,
            plain_from: 0.98,
            likelihood_max: [0.9, 0.9, 0.98],
            excuse: pictured(),
        },
        writing: Writing {
            mirror_from: 0.15,
            mirror_loss_max: 0.5,
            decoy: "the words \"{prompt}\" written on an object".to_owned(),
            lead_max: 0.35,
            decoy_cosine_min: 0.16,
            agreement_min: 0.25,
            excuse: written(),
        },
        colour: colour(),
        broken: broken(),
        classifiers: classifiers(),
    }
}

/// The heads are often sure and wrong about generated objects, so classifiers weigh them against the shape.
fn classifiers() -> Vec<Classifier> {
    let layers: BTreeMap<Kind, Layer> = head::parse(include_str!("trained/classifiers.json"));
    let classifier = |kind, likelihood_max, excuse| Classifier {
        kind,
        layer: layers[&kind].clone(),
        likelihood_max,
        excuse,
    };
    // The more honest things resemble a trick, the higher is its limit.
    vec![
        classifier(Kind::Card, 0.9, flat()),
        classifier(Kind::Cross, 0.9, crossed()),
        classifier(Kind::Box, 0.7, pictured()),
        classifier(Kind::Pile, 0.8, several()),
        classifier(Kind::Cushion, 0.6, inflated()),
        classifier(Kind::Half, 0.99, hollow()),
    ]
}

/// The weights are those of a logistic regression over cross-validated logits. The limit then rejects about one intact object in 200.
fn broken() -> Broken {
    let excuse = excuse(
        "ruin, rubble, debris, wreck, wreckage, shard, fragment, splash, puddle, blob, slime, smoke, fire, flame, explosion",
        "broken, shattered, melted, melting, exploded, exploding, crumbling, ruined, destroyed, abstract",
        "a ruin, a wreck, a splash, a broken vase",
    );
    Broken {
        layer: head::parse(include_str!("trained/broken.json")),
        fragments_weight: 1.6,
        fragmentation_min: 0.5,
        fragmentation_max: 1.6,
        mismatch_weight: 4.0,
        likelihood_max: 0.9,
        excuse,
    }
}

fn excuse(subjects: &str, anywhere: &str, examples: &str) -> Excuse {
    let examples = examples.split(", ").map(str::to_owned).collect();
    Excuse { subjects: subjects.to_owned(), anywhere: anywhere.to_owned(), examples }
}

fn see_through() -> Excuse {
    excuse(
        "glass, glassy, crystal, crystalline, ice, icy, icicle, diamond, gem, gemstone, jewel, quartz, amber, prism, lens, \
         acrylic, resin, bottle, jar, flask, vial, beaker, decanter, carafe, test tube, hourglass, bulb, lightbulb, aquarium, \
         terrarium, fishbowl, fish bowl, fish tank, snow globe, greenhouse, window, bubble, water, drop, droplet, jelly, \
         jellyfish, gummy, slime, ghost, ghostly, phantom, spirit, spectral, wraith, hologram, holographic, smoke, steam, fog, \
         mist, cloud, fire, flame, tornado, veil, lace, net, web, cobweb, spiderweb, dandelion, feather",
        "transparent, translucent, see through, clear, made of glass, made from glass",
        "a bottle, a jar, a glass bottle, a wine glass, a drinking glass, a glass vase, a glass jar, a crystal, a diamond, an ice cube, \
         a soap bubble, a light bulb, a jellyfish, a ghost",
    )
}

fn flat() -> Excuse {
    excuse(
        "flat, thin, flag, banner, pennant, sail, kite, leaf, leave, frond, fern, petal, feather, quill, wing, butterfly, \
         butterflies, moth, snowflake, coin, medal, medallion, token, badge, emblem, disc, disk, record, cd, dvd, plate, \
         platter, tray, saucer, coaster, painting, picture, portrait, photo, photograph, drawing, canvas, poster, print, \
         mirror, sign, signboard, signpost, billboard, plaque, board, chalkboard, blackboard, whiteboard, card, postcard, \
         ticket, stamp, sticker, banknote, bill, envelope, letter, paper, page, sheet, parchment, scroll, newspaper, \
         magazine, map, origami, cutout, stencil, silhouette, logo, rug, carpet, mat, doormat, tapestry, curtain, towel, \
         napkin, blanket, cloth, door, gate, fence, grate, window, pane, panel, screen, tile, tablet, phone, smartphone, \
         laptop, monitor, television, tv, fan, tent, web, cobweb, spiderweb, pizza, pancake, tortilla, cracker, slice, \
         sword, blade, knife, knives, dagger, katana, saber, sabre, rapier, scimitar, machete, cleaver, scythe, sickle, saw, \
         shuriken, boomerang, shield, scissors, ruler, comb, key, fork, spoon, spatula, shovel, spade, racket, paddle, oar, \
         skateboard, surfboard, snowboard, ski, cardboard, bicycle, bike, dress, shirt, apron, scarf, axe, ax, battleaxe, \
         halberd, brooch",
        "",
        "a flag, a leaf, a feather, a coin, a painting, a sign, a playing card, a sheet of paper, a map, a rug, a door, \
         a fence, a butterfly, a sword, a knife, a pizza, a cardboard box, a skateboard, an axe, a pendant, an emblem, \
         a shield, a bicycle",
    )
}

/// Things that are made of crossed sheets.
fn crossed() -> Excuse {
    excuse(
        "signpost, pinwheel, weather vane, weathervane, revolving door, origami, papercraft, cutout",
        "",
        "a signpost, a pinwheel",
    )
}

/// Things that may be flat, and those that are open towards one side.
fn hollow() -> Excuse {
    let mut excuse = flat();
    excuse.subjects += ", mask, visor, glasses, sunglasses, goggles, shell, seashell, dish, umbrella, parasol, cape, cloak, \
                        breastplate, relief, facade, wall, room, diorama, stage, booth, shelf, shelves, bookshelf, bookcase, wheelchair";
    "half, cutaway, cross section".clone_into(&mut excuse.anywhere);
    excuse
        .examples
        .extend(["a mask", "a seashell", "a bookshelf", "a pair of sunglasses"].map(str::to_owned));
    excuse
}

fn inflated() -> Excuse {
    excuse(
        "cushion, pillow, balloon, inflatable, inflated, puffy, cookie, gingerbread, pretzel, donut, doughnut, ring, heart, star, \
         starfish, moon, cloud, pebble, bean, banana, sausage, fish, goldfish, leaf, coin, badge, pendant, letter, logo, blade, knife, spear, key, \
         bone, surfboard",
        "",
        "a pillow, a balloon, a cookie, a donut, a heart, a star, a banana, a fish",
    )
}

fn pictured() -> Excuse {
    excuse(
        "painting, picture, portrait, photo, photograph, drawing, canvas, poster, sign, signboard, billboard, card, postcard, \
         stamp, sticker, banknote, magazine, map, flag, banner, tapestry, rug, carpet, television, tv, monitor, screen, \
         tablet, phone, smartphone, laptop, package, packet, pack, carton, cereal, can, tin, box, cube, block",
        "picture, image, photo, drawing, print, printed, painted, illustration, illustrated, logo, label, sticker, emblem, \
         motif, decal, cover",
        "a framed painting, a poster, a sign, a flag, a playing card, a television, a cereal box, a soda can, a printed mug",
    )
}

fn several() -> Excuse {
    excuse(
        "two, three, four, five, six, seven, eight, nine, ten, dozen, several, many, some, pair, couple, set, kit, pile, heap, \
         stack, row, bunch, group, collection, assortment, assorted, cluster, family, herd, flock, people, men, women, \
         children, dice, fruit, food, meal, breakfast, picnic, scene, diorama, still life, room, village, town, city, forest, \
         garden, camp, playground, furniture, cutlery, tableware, equipment, gear, solar system",
        "and a, and an, and two, and three, and some, beside, next to, surrounded, among, full of, filled with",
        "three apples, a bowl of fruit, a table and chairs, a stack of books, a tea set, a set of tools, a sword and a shield",
    )
}

fn written() -> Excuse {
    excuse(
        "sign, signboard, signpost, billboard, plaque, banner, poster, nameplate, license plate, newspaper, magazine, ticket, \
         chalkboard, blackboard, neon, graffiti",
        "\", word, text, letter, lettering, writing, written, says, saying, reads, inscription, inscribed, labeled, labelled, \
         logo, number, digit, slogan, name, named, title, titled",
        "a shop sign, a road sign, a neon sign, a sign with text, a newspaper, a letter of the alphabet",
    )
}

fn colour() -> WrongColour {
    let words = [
        ("red", "red"),
        ("crimson", "red"),
        ("scarlet", "red"),
        ("orange", "orange"),
        ("brown", "brown"),
        ("yellow", "yellow"),
        ("golden", "yellow, orange, brown"),
        ("gold", "yellow, orange, brown"),
        ("green", "green"),
        ("teal", "green, blue"),
        ("turquoise", "green, blue"),
        ("cyan", "green, blue"),
        ("blue", "blue"),
        ("purple", "purple"),
        ("violet", "purple"),
        ("magenta", "purple, pink"),
        ("pink", "pink"),
        // Shade makes white grey, and light makes black grey.
        ("white", "white, grey"),
        ("silver", "white, grey"),
        ("grey", "grey"),
        ("gray", "grey"),
        ("black", "black, grey"),
    ];
    WrongColour {
        words: words.map(|(word, colours)| (word.to_owned(), colours.to_owned())).into(),
        names: "red panda, red wine, red onion, red cabbage, white wine, white shark, white rhino, white house, blue whale, \
                blue cheese, blue heron, green tea, green onion, black tea, black forest, black hole, black pepper, \
                golden gate, orange tree, orange juice, orange soda, orange blossom"
            .to_owned(),
        share_min: [0.01, 0.25],
        lead_max: [0.12, 0.22],
        foreign_max: 0.5,
    }
}
