// SPDX-License-Identifier: Apache-2.0
// The sample data has no photos, so a product gets an icon and a tint from the words of its name.

const ICONS = Object.entries({
  "🫖": "teapot|kettle", "☕": "coffee|cup|mug|dripper|grinder|filter", "🫙": "jar|tea tin", "🛁": "towel|bath",
  "🍵": "tea", "🥣": "bowl", "🍳": "pan|saucepan|spatula", "🍲": "stock pot", "🔪": "knife|board", "🍽️": "plate|napkin|cutlery|table",
  "🥛": "pitcher|glass|carafe", "🍯": "honey", "🥧": "baking|springform|cookie|rolling|proving|cake", "⚖️": "scale", "🩹": "plaster",
  "🕯️": "candle|wick|matches|incense", "🧴": "spray|diffuser|gel|wash", "🧼": "soap|sponge", "🧘": "yoga|meditation|leggings|roller",
  "🐕": "dog|chew|treat|pet", "🐈": "cat|feather", "🛏️": "duvet|sheet|pillow|pillowcase|throw|cushion", "🧤": "glove",
  "🌱": "seed|seedling|soil|plant", "🪴": "pot|trowel|watering", "🚲": "bike|chain|tube|pannier|tape", "💡": "lamp|light|torch",
  "⛺": "camping|tent|sleeping", "🎒": "daypack|bag", "🧦": "sock", "🧥": "jacket", "👒": "hat", "🥾": "gaiters", "🏔️": "trekking", "🥜": "trail",
  "🖋️": "pen|ink bottle", "✏️": "pencil", "📒": "notebook|book|note|desk", "🧩": "puzzle|block|ball", "🃏": "card", "💧": "bottle",
});
const TINTS = Object.entries({
  "#2c3e70": "midnight", "#4a9fd8": "blue", "#5c8a4a": "green|sage", "#c4442e": "red|rust|copper", "#e0ac1e": "mustard|yellow",
  "#8a4a86": "plum", "#55595f": "black|grey", "#f07a78": "coral|rose|pink", "#1e9490": "teal",
});

/** @type {(name: string) => {icon: string, tint: string}} */
export function iconFor(name) {
  /** @type {(table: string[][]) => string | undefined} */
  const find = (table) => table.find(([, words]) => new RegExp(`\\b(${words})s?\\b`, "i").test(name))?.[0];
  return { icon: find(ICONS) ?? "🎁", tint: find(TINTS) ?? "#cdbb9a" };
}
