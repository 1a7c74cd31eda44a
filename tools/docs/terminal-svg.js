// Renders terminal output as an animated SVG. The screen is a grid of styled cells, and each
// version of a row becomes a text element that is visible for a time interval.
//
// svg-term-cli and termtosvg are unmaintained, drop dim text and ignore `prefers-reduced-motion`.

/** @typedef {{ readonly text: string, readonly style: string }} Cell */
/** @typedef {{ readonly atMs: number, readonly rows: readonly (readonly Cell[])[] }} Frame */

/** Maps the SGR (text style) codes that `corral` prints to CSS classes. */
const classBySgrCode = new Map([
  ['1', 'bold'],
  ['2', 'dim'],
  ['31', 'red'],
  ['32', 'green'],
  ['33', 'yellow'],
  ['36', 'cyan'],
]);
const [cellWidth, lineHeight, margin, fontSize] = [8.4, 18, 16, 14];

/**
 * A minimal terminal emulator. Supports line feeds, cursor moves within a line, colors and "erase
 * to end of line".
 */
export class Screen {
  /** @type {Cell[][]} */
  #rows = [[]];
  #column = 0;
  #style = '';
  #height;

  /** @param {number} height the number of visible rows; older rows scroll off the top */
  constructor(height) {
    this.#height = height;
  }

  /** @param {string} output */
  write(output) {
    for (const [token] of output.matchAll(/\u001b\[[0-9;?]*[A-Za-z]|[^\u001b]/gu)) {
      if (token.length > 2) this.#applyEscape(token.slice(2, -1), token.slice(-1));
      else if (token === '\r') this.#column = 0;
      else if (token === '\n') this.#newLine();
      else this.#putChar(token);
    }
  }

  /** @returns {Frame['rows']} */
  rows() {
    return this.#rows.map((row) => [...row]);
  }

  #newLine() {
    this.#rows.push([]);
    if (this.#rows.length > this.#height) this.#rows.shift();
  }

  /** @param {string} text */
  #putChar(text) {
    const row = this.#rows.at(-1) ?? [];
    while (row.length < this.#column) row.push({ text: ' ', style: '' });
    row[this.#column] = { text, style: this.#style };
    this.#column += 1;
  }

  /** @param {string} codes @param {string} command */
  #applyEscape(codes, command) {
    if (command === 'G') this.#column = Number(codes) - 1;
    if (command === 'K') this.#rows.at(-1)?.splice(this.#column);
    if (command !== 'm') return;
    // Every unknown code, such as one that ends a single style, resets all styles. That is enough,
    // because `corral` never nests styles.
    for (const code of codes.split(';')) this.#style = classBySgrCode.get(code) ?? '';
  }
}

/**
 * @param {readonly Frame[]} frames in chronological order
 * @param {{ readonly title: string, readonly columns: number, readonly height: number, readonly endMs: number }} options
 * @returns {string}
 */
export function renderSvg(frames, { title, columns, height, endMs }) {
  const [widthPx, heightPx] = [columns * cellWidth + 2 * margin, height * lineHeight + 2 * margin];
  const percent = (/** @type {number} */ ms) => `${((100 * ms) / endMs).toFixed(2)}%`;
  /** @type {Map<string, string[]>} */
  const textsByInterval = new Map();
  for (let row = 0; row < height; row += 1) {
    for (const { text, from, to } of listRowIntervals(frames, row, endMs)) {
      const key = `${from} ${to}`;
      textsByInterval.set(key, [...(textsByInterval.get(key) ?? []), text]);
    }
  }
  const groups = [...textsByInterval].map(([key, texts], index) => {
    const [from = 0, to = 0] = key.split(' ').map(Number);
    const steps = `0%{opacity:${from === 0 ? 1 : 0}}${percent(from)}{opacity:1}`;
    const end = to < endMs ? `${percent(to)}{opacity:0}` : '';
    return {
      style: `@keyframes k${index}{${steps}${end}}#g${index}{animation-name:k${index}}`,
      // Hide all but the final screen by default, so that it shows when animation is off.
      text: `<g id="g${index}"${to < endMs ? ' opacity="0"' : ''}>\n${texts.join('\n')}\n</g>`,
    };
  });
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${widthPx.toFixed(0)} ${heightPx}" role="img" xml:space="preserve"
 font-size="${fontSize}" font-family="ui-monospace,SFMono-Regular,Menlo,Consolas,'DejaVu Sans Mono',monospace">
<title>${escapeXml(title)}</title>
<style>
text{fill:#d8dee9;white-space:pre}
.bold{font-weight:bold;fill:#fff}.dim{fill:#98a2b3}.red{fill:#ff7b72}.green{fill:#7ee787}.yellow{fill:#e3b341}.cyan{fill:#76d9e6}
g{animation:${(endMs / 1000).toFixed(1)}s step-end infinite}
@media(prefers-reduced-motion:reduce){g{animation:none}}
${groups.map(({ style }) => style).join('\n')}
</style>
<rect x="0.5" y="0.5" width="${(widthPx - 1).toFixed(0)}" height="${heightPx - 1}" rx="8" fill="#161b22" stroke="#6e7681"/>
${groups.map(({ text }) => text).join('\n')}
</svg>
`;
}

/**
 * Lists the successive contents of a row, each with the time interval in which it is visible.
 *
 * @param {readonly Frame[]} frames
 * @param {number} row
 * @param {number} endMs
 */
function listRowIntervals(frames, row, endMs) {
  /** @type {{ text: string, from: number, to: number }[]} */
  const intervals = [];
  for (const { atMs, rows } of frames) {
    const text = renderRow(rows[row] ?? [], row);
    const last = intervals.at(-1);
    if (last?.text === text) continue;
    if (last !== undefined) last.to = atMs;
    intervals.push({ text, from: atMs, to: endMs });
  }
  return intervals.filter(({ text, from, to }) => text !== '' && to > from);
}

/** @param {readonly Cell[]} cells @param {number} row */
function renderRow(cells, row) {
  /** @type {{ column: number, text: string, style: string }[]} */
  const runs = [];
  for (const [column, { text, style }] of cells.entries()) {
    const last = runs.at(-1);
    if (last?.style === style) last.text += text;
    else runs.push({ column, text, style });
  }
  const visibleRuns = runs.filter(({ text }) => text.trim() !== '');
  if (visibleRuns.length === 0) return '';
  const y = margin + (row + 1) * lineHeight - 5;
  // Position each run explicitly, so that a glyph from a fallback font cannot shift the text after it.
  const parts = visibleRuns.map(({ column, text, style }) => {
    const x = (margin + column * cellWidth).toFixed(1);
    return `<tspan x="${x}"${style === '' ? '' : ` class="${style}"`}>${escapeXml(text.trimEnd())}</tspan>`;
  });
  return `<text y="${y}">${parts.join('')}</text>`;
}

/** @param {string} text */
function escapeXml(text) {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
}
