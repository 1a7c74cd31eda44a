// A line chart of one metric over the last few minutes.
import type { Rates } from '@corral/cluster';
import { effect } from '@preact/signals';
import { useLayoutEffect, useRef } from 'preact/hooks';
import uPlot from 'uplot';
import { now, rates } from '../common/state.js';
import { clockTime } from '../words/time.js';
import { seriesOf, timesOf } from './series.js';

const height = 110;

export type ChartProps = {
  readonly colour: 'accent' | 'warning';
  /** Extracts the charted value from a sample. Returns null if the sample has none. */
  readonly valueOf: (rates: Rates) => number | null;
};

export function Chart({ colour, valueOf }: ChartProps) {
  const frame = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const { current } = frame;
    if (current === null) return undefined;
    const data = (): uPlot.AlignedData => seriesOf(rates.value, valueOf);
    const dark = matchMedia('(prefers-color-scheme: dark)');
    let chart: uPlot | undefined;
    const draw = (): void => {
      chart?.destroy();
      chart = new uPlot(optionsOf(current, colour), data(), current);
    };
    const stop = effect(() => {
      const known = data();
      chart?.setData(known);
    });
    const observer = new ResizeObserver(() => {
      if (chart === undefined) draw();
      else chart.setSize({ width: current.clientWidth, height });
    });
    observer.observe(current);
    dark.addEventListener('change', draw);
    return () => {
      stop();
      observer.disconnect();
      dark.removeEventListener('change', draw);
      chart?.destroy();
    };
  }, [colour, valueOf]);
  return <div class="chart" ref={frame} aria-hidden="true" />;
}

function optionsOf(frame: HTMLElement, colour: string): uPlot.Options {
  const style = getComputedStyle(frame);
  const read = (name: string): string => {
    // A canvas does not support CSS light-dark(), so resolve the variable through the computed style.
    frame.style.color = `var(--${name})`;
    const { color } = style;
    frame.style.color = '';
    return color;
  };
  const [quiet, line, ink] = [read('quiet'), read('line'), read(colour)];
  const axis = { stroke: quiet, font: `12px ${style.fontFamily}`, ticks: { show: false } };
  return {
    width: frame.clientWidth,
    height,
    legend: { show: false },
    cursor: { show: false },
    scales: {
      x: { range: ({ data }) => timesOf(data[0], now.peek()) },
      y: { range: (_, __, max) => [0, Math.max(1, max * 1.1)] },
    },
    axes: [
      {
        ...axis,
        size: 24,
        space: 80,
        grid: { show: false },
        values: (_, all) => all.map((at) => clockTime(at * 1_000)),
      },
      { ...axis, size: 44, space: 28, grid: { stroke: line, width: 1 } },
    ],
    series: [
      {},
      {
        stroke: ink,
        width: 2,
        fill: `color-mix(in srgb, ${ink} 12%, transparent)`,
        points: { show: false },
      },
    ],
  };
}
