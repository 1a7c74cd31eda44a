// Draws the link between two nodes. A healthy link is a thin line. A faulty link also gets an icon
// or label, and a tooltip that describes the fault.
import type { Point } from './layout.js';
import type { FaultyLink } from './faulty-links.js';
import { select } from './selection.js';

/** A faulty link's line stops this many pixels from the center of a node. */
const nodeRadius = 34;
/** The sideways offset that separates the two directions of a link when they have different faults. */
const directionOffset = 7;

export function LinkLine({ a, b }: { readonly a: Point; readonly b: Point }) {
  return <line class="wire" x1={a.x} y1={a.y} x2={b.x} y2={b.y} />;
}

type FaultyLinkLineProps = {
  readonly link: FaultyLink;
  readonly from: Point;
  readonly to: Point;
  /** False when there are too many faulty links to fit their labels. */
  readonly showLabel: boolean;
};

export function FaultyLinkLine({ link, from, to, showLabel }: FaultyLinkLineProps) {
  const { kind, isMutual, label, description } = link;
  const length = Math.hypot(to.x - from.x, to.y - from.y);
  if (length < 2 * nodeRadius) return null;
  const [dx, dy] = [(to.x - from.x) / length, (to.y - from.y) / length];
  const offset = isMutual ? 0 : directionOffset;
  const pointAt = (distance: number): Point => ({
    x: from.x + dx * distance - dy * offset,
    y: from.y + dy * distance + dx * offset,
  });
  const [start, end, middle] = [
    pointAt(nodeRadius),
    pointAt(length - nodeRadius),
    pointAt(length / 2),
  ];
  const angle = (Math.atan2(dy, dx) * 180) / Math.PI;
  return (
    <g
      class={`broken ${kind}`}
      onClick={() => select({ kind: 'link', from: link.from, to: link.to })}
    >
      <title>{`${link.from} ${isMutual ? '⇄' : '→'} ${link.to}: ${description}`}</title>
      <line x1={start.x} y1={start.y} x2={end.x} y2={end.y} />
      {!isMutual && (
        <path
          class="head"
          d="M0 0-9-4.5V4.5Z"
          transform={`translate(${end.x} ${end.y}) rotate(${angle})`}
        />
      )}
      <g transform={`translate(${middle.x} ${middle.y})`}>
        {label === '' || !showLabel ? (
          <>
            <circle r={8} />
            <path
              class="cross"
              d={kind === 'refuse' ? 'M-4 0H4' : 'M-3.5-3.5 3.5 3.5M3.5-3.5-3.5 3.5'}
            />
          </>
        ) : (
          <text dy="0.35em">{label}</text>
        )}
      </g>
    </g>
  );
}
