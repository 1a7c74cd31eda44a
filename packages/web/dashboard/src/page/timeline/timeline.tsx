// The timeline of the cluster: a chart with lanes, and below it the same events as a list.
import { useLayoutEffect, useRef } from 'preact/hooks';
import { Button, useSize } from '../common/components.js';
import { events, now } from '../common/state.js';
import { EventList } from './event-list.js';
import {
  selectedEventId,
  resetToLive,
  isLive,
  lanes,
  pan,
  showAll,
  visibleRange,
  zoom,
} from './view-state.js';
import { layOutBoxes, addElectionLanes } from './lanes.js';
import type { Box } from './lanes.js';
import { computeTicks } from './time-range.js';

const rowHeight = 26;
const axisHeight = 24;
const titleWidthPx = 60;
/** A tick label this close to an edge is aligned to the edge, because centering would clip it. */
const edgeMarginPx = 30;
/** The approximate width of one character in a lane. */
const charWidthPx = 7;

export function Timeline() {
  return (
    <section class="card timeline" aria-label="Timeline">
      <div class="title">
        <h2>Timeline</h2>
        <div class="buttons">
          <Button label="Earlier" onPress={() => pan(-0.5)}>
            ←
          </Button>
          <Button label="Later" onPress={() => pan(0.5)}>
            →
          </Button>
          <Button label="Zoom out" onPress={() => zoom(2)}>
            −
          </Button>
          <Button label="Zoom in" onPress={() => zoom(0.5)}>
            +
          </Button>
          <Button onPress={showAll}>All</Button>
          <Button pressed={isLive.value} onPress={resetToLive}>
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
  const container = useRef<HTMLDivElement>(null);
  const width = useSize(container, 'clientWidth');
  const lastDragX = useRef<number | null>(null);
  useLayoutEffect(() => {
    const { current } = container;
    if (current === null) return undefined;
    // Ctrl+wheel zooms the chart, and horizontal scrolling pans it. The listener is not passive, so
    // that it can stop the browser from zooming or scrolling the page.
    const onWheel = (event: WheelEvent): void => {
      if (!event.ctrlKey && Math.abs(event.deltaX) <= Math.abs(event.deltaY)) return;
      event.preventDefault();
      const { left } = current.getBoundingClientRect();
      if (event.ctrlKey)
        zoom(
          1.003 ** event.deltaY,
          (event.clientX - left - titleWidthPx) / (width.value - titleWidthPx),
        );
      else pan(event.deltaX / width.value);
    };
    current.addEventListener('wheel', onWheel, { passive: false });
    return () => current.removeEventListener('wheel', onWheel);
  }, []);

  const onKeyDown = (event: KeyboardEvent): void => {
    const handler = keyBindings[event.key];
    if (handler === undefined) return;
    event.preventDefault();
    handler();
  };
  return (
    <div
      class="lanes"
      ref={container}
      role="group"
      aria-label="Timeline chart: arrow keys scroll, plus and minus zoom, End jumps to the present"
      tabindex={0}
      onKeyDown={onKeyDown}
      onPointerDown={({ clientX }) => (lastDragX.current = clientX)}
      onPointerMove={({ clientX, buttons }) => {
        if (lastDragX.current === null || buttons === 0) return;
        if (Math.abs(clientX - lastDragX.current) < 2) return;
        pan((lastDragX.current - clientX) / width.value);
        lastDragX.current = clientX;
      }}
      onPointerUp={() => (lastDragX.current = null)}
    >
      {width.value > 0 && <LaneChart width={width.value} />}
    </div>
  );
}

const keyBindings: Readonly<Record<string, () => void>> = {
  ArrowLeft: () => pan(-0.25),
  ArrowRight: () => pan(0.25),
  '+': () => zoom(0.5),
  '=': () => zoom(0.5),
  '-': () => zoom(2),
  Home: showAll,
  End: resetToLive,
};

function LaneChart({ width: totalWidth }: { readonly width: number }) {
  const range = visibleRange.value;
  const rows = addElectionLanes(lanes.value, events.value, range);
  const width = totalWidth - titleWidthPx;
  const height = axisHeight + rows.length * rowHeight;
  const nowX = ((now.value - range.from) * width) / (range.to - range.from);
  return (
    <svg width={totalWidth} height={height} aria-hidden="true">
      {rows.map(({ title }, row) => (
        <text key={row} class="lane-title" y={axisHeight + row * rowHeight + 17}>
          {title}
        </text>
      ))}
      <svg x={titleWidthPx} width={width} height={height}>
        {computeTicks(range, width).map(({ x, text }) => (
          <g key={text} class="tick" transform={`translate(${x} 0)`}>
            <line y1={axisHeight - 4} y2={height} />
            <text
              x={x > width - edgeMarginPx ? width - x : 0}
              text-anchor={x < edgeMarginPx ? 'start' : x > width - edgeMarginPx ? 'end' : 'middle'}
              y={14}
            >
              {text}
            </text>
          </g>
        ))}
        {rows.map(({ layers }, row) => (
          <g key={row} transform={`translate(0 ${axisHeight + row * rowHeight + 3})`}>
            {layers.map((items) => {
              const boxes = layOutBoxes(items, range, { width, now: now.value });
              return boxes.map((box, index) => (
                <Bar
                  key={index}
                  box={box}
                  spaceBefore={box.x - rightEdge(boxes[index - 1])}
                  spaceAfter={(boxes[index + 1]?.x ?? width) - rightEdge(box)}
                />
              ));
            })}
          </g>
        ))}
        {nowX < width && <line class="now" x1={nowX} x2={nowX} y1={axisHeight - 4} y2={height} />}
      </svg>
    </svg>
  );
}

function rightEdge(box: Box | undefined): number {
  return box === undefined ? 0 : box.x + box.width;
}

type BarProps = {
  readonly box: Box;
  /** The free space to the left of the box, in pixels. */
  readonly spaceBefore: number;
  readonly spaceAfter: number;
};

/** If the text does not fit inside the box, it goes next to the box when there is room. */
function Bar({ box, spaceBefore, spaceAfter }: BarProps) {
  const { x, width, item, count } = box;
  const text = count === 1 ? item.text : `${count}×`;
  const textWidth = text.length * charWidthPx + 10;
  const textPosition =
    width > textWidth
      ? 'inside'
      : item.kind === 'gap'
        ? undefined
        : spaceAfter > textWidth
          ? 'after'
          : // Require twice the width, because the previous bar may put its own text in this gap.
            item.kind !== 'leader' && spaceBefore > 2 * textWidth
            ? 'before'
            : undefined;
  const textX = { inside: 7, after: width + 4, before: -4 };
  const isSelected = item.eventId === selectedEventId.value;
  return (
    <g
      class={`bar ${item.kind} ${isSelected ? 'chosen' : ''}`}
      transform={`translate(${x} 0)`}
      onClick={() => (selectedEventId.value = item.eventId)}
    >
      <title>{count === 1 ? item.text : `${count} events: zoom in to see each one`}</title>
      <rect width={width} height={rowHeight - 6} rx={Math.min(4, width / 2)} />
      {textPosition !== undefined && (
        <text
          x={textX[textPosition]}
          y={14}
          text-anchor={textPosition === 'before' ? 'end' : 'start'}
        >
          {text}
        </text>
      )}
    </g>
  );
}
