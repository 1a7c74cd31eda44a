// The arrows of the diagrams, as SVG symbols that a page defines once. Their coordinates are
// percentages, so that an arrow spans the distance between two lanes.
const arrowhead = { right: 'M-7 1l7 4-7 4', left: 'M7 1l-7 4 7 4' };
const cross = 'M-4 1l8 8m0-8l-8 8';
const pause = 'M-2 0v10m4-10v10';

const symbols: Readonly<Record<string, string>> = {
  'request-whole': drawLine(0, 100) + drawIcon(100, arrowhead.right),
  'request-broken': drawLine(0, 50) + drawIcon(50, cross),
  'request-held': drawLine(0, 50) + drawIcon(50, pause),
  'request-late': drawLine(50, 100) + drawIcon(50, pause) + drawIcon(100, arrowhead.right),
  'response-whole': drawLine(0, 100, true) + drawIcon(0, arrowhead.left),
  'response-broken': drawLine(50, 100, true) + drawIcon(50, cross),
};

export const arrowSymbols = `<svg class="symbols" aria-hidden="true">${Object.entries(symbols)
  .map(([name, drawing]) => `<symbol id="${name}" overflow="visible">${drawing}</symbol>`)
  .join('')}</svg>`;

export function renderArrow(direction: 'request' | 'response', shape: string | undefined): string {
  if (shape === undefined) return '';
  return `<svg class="${direction}" aria-hidden="true"><use href="#${direction}-${shape}"/></svg>`;
}

function drawLine(fromPercent: number, toPercent: number, isDashed = false): string {
  const dashes = isDashed ? ' stroke-dasharray="5 3"' : '';
  return `<line x1="${fromPercent}%" x2="${toPercent}%" y1="5" y2="5"${dashes}/>`;
}

function drawIcon(xPercent: number, path: string): string {
  return `<svg x="${xPercent}%" overflow="visible"><path d="${path}"/></svg>`;
}
