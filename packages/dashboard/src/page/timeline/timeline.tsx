// The timeline of the cluster: a chart with lanes, and below it the same events as a list.
import { useLayoutEffect, useRef } from 'preact/hooks';
import { Button, useSize } from '../common/pieces.js';
import { events, now } from '../common/state.js';
import { EventList } from './event-list.js';
import { chosenEvent, follow, isLive, lanes, move, showAll, shown, zoom } from './shown.js';
import { boxesOf, withSteps } from './lanes.js';
import type { Box } from './lanes.js';
import { ticksOf } from './stretch.js';

const rowHeight = 26;
const scaleHeight = 24;
/** The width reserved for the lane titles. */
const titlePx = 60;
/** A centered tick label closer to an edge than this would be clipped. */
const edgePx = 30;
/** The approximate width of one character in a lane. */
const letterPx = 7;

export function Timeline() {
  return (
    <section class="card timeline" aria-label="Timeline">
      <div class="title">
        <h2>Timeline</h2>
        <div class="buttons">
          <Button label="Earlier" onPress={() => move(-0.5)}>
            ←
          </Button>
          <Button label="Later" onPress={() => move(0.5)}>
            →
          </Button>
          <Button label="Zoom out" onPress={() => zoom(2)}>
            −
          </Button>
          <Button label="Zoom in" onPress={() => zoom(0.5)}>
            +
          </Button>
          <Button onPress={showAll}>All</Button>
          <Button pressed={isLive.value} onPress={follow}>
            Now
          </Button>
        </div>
      </div>
      <Lanes />
      <EventList />
    </section>
  );
}

function Lanes() {
  const frame = useRef<HTMLDivElement>(null);
  const width = useSize(frame, 'clientWidth');
  const drag = useRef<number | null>(null);
  useLayoutEffect(() => {
    const { current } = frame;
    if (current === null) return undefined;
    // A non-passive listener can stop the browser from zooming or scrolling the page itself.
    const onWheel = (event: WheelEvent): void => {
      if (!event.ctrlKey && Math.abs(event.deltaX) <= Math.abs(event.deltaY)) return;
      event.preventDefault();
      const { left } = current.getBoundingClientRect();
      if (event.ctrlKey)
        zoom(1.003 ** event.deltaY, (event.clientX - left - titlePx) / (width.value - titlePx));
      else move(event.deltaX / width.value);
    };
    current.addEventListener('wheel', onWheel, { passive: false });
    return () => current.removeEventListener('wheel', onWheel);
  }, []);

  const onKeyDown = (event: KeyboardEvent): void => {
    const act = keys[event.key];
    if (act === undefined) return;
    event.preventDefault();
    act();
  };
  return (
    <div
      class="lanes"
      ref={frame}
      role="group"
      aria-label="Timeline chart: arrow keys scroll, plus and minus zoom, End jumps to the present"
      tabindex={0}
      onKeyDown={onKeyDown}
      onPointerDown={({ clientX }) => (drag.current = clientX)}
      onPointerMove={({ clientX, buttons }) => {
        if (drag.current === null || buttons === 0) return;
        if (Math.abs(clientX - drag.current) < 2) return;
        move((drag.current - clientX) / width.value);
        drag.current = clientX;
      }}
      onPointerUp={() => (drag.current = null)}
    >
      {width.value > 0 && <Drawing width={width.value} />}
    </div>
  );
}

const keys: Readonly<Record<string, () => void>> = {
  ArrowLeft: () => move(-0.25),
  ArrowRight: () => move(0.25),
  '+': () => zoom(0.5),
  '=': () => zoom(0.5),
  '-': () => zoom(2),
  Home: showAll,
  End: follow,
};

function Drawing({ width: whole }: { readonly width: number }) {
  const stretch = shown.value;
  const rows = withSteps(lanes.value, events.value, stretch);
  const width = whole - titlePx;
  const height = scaleHeight + rows.length * rowHeight;
  const nowX = ((now.value - stretch.from) * width) / (stretch.to - stretch.from);
  return (
    <svg width={whole} height={height} aria-hidden="true">
      {rows.map(({ title }, row) => (
        <text key={row} class="lane-title" y={scaleHeight + row * rowHeight + 17}>
          {title}
        </text>
      ))}
      <svg x={titlePx} width={width} height={height}>
        {ticksOf(stretch, width).map(({ x, text }) => (
          <g key={text} class="tick" transform={`translate(${x} 0)`}>
            <line y1={scaleHeight - 4} y2={height} />
            <text
              x={x > width - edgePx ? width - x : 0}
              text-anchor={x < edgePx ? 'start' : x > width - edgePx ? 'end' : 'middle'}
              y={14}
            >
              {text}
            </text>
          </g>
        ))}
        {rows.map(({ layers }, row) => (
          <g key={row} transform={`translate(0 ${scaleHeight + row * rowHeight + 3})`}>
            {layers.map((items) => {
              const boxes = boxesOf(items, stretch, { width, now: now.value });
              return boxes.map((box, index) => (
                <Bar
                  key={index}
                  box={box}
                  before={box.x - endOf(boxes[index - 1])}
                  behind={(boxes[index + 1]?.x ?? width) - endOf(box)}
                />
              ));
            })}
          </g>
        ))}
        {nowX < width && <line class="now" x1={nowX} x2={nowX} y1={scaleHeight - 4} y2={height} />}
      </svg>
    </svg>
  );
}

function endOf(box: Box | undefined): number {
  return box === undefined ? 0 : box.x + box.width;
}

type BarProps = {
  readonly box: Box;
  /** The free pixels to the left and to the right of the box. */
  readonly before: number;
  readonly behind: number;
};

/** Draws one box. If its text does not fit inside, the text goes next to the box when there is room. */
function Bar({ box, before, behind }: BarProps) {
  const { x, width, item, count } = box;
  const text = count === 1 ? item.text : `${count}×`;
  const needed = text.length * letterPx + 10;
  const side =
    width > needed
      ? 'inside'
      : item.look === 'gap'
        ? undefined
        : behind > needed
          ? 'behind'
          : // The previous bar may need the other half of the space.
            item.look !== 'leader' && before > 2 * needed
            ? 'before'
            : undefined;
  const textX = { inside: 7, behind: width + 4, before: -4 };
  const isChosen = item.event === chosenEvent.value;
  return (
    <g
      class={`bar ${item.look} ${isChosen ? 'chosen' : ''}`}
      transform={`translate(${x} 0)`}
      onClick={() => (chosenEvent.value = item.event)}
    >
      <title>{count === 1 ? item.text : `${count} events: zoom in to see each one`}</title>
      <rect width={width} height={rowHeight - 6} rx={Math.min(4, width / 2)} />
      {side !== undefined && (
        <text x={textX[side]} y={14} text-anchor={side === 'before' ? 'end' : 'start'}>
          {text}
        </text>
      )}
    </g>
  );
}
