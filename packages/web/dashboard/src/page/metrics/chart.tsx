// A line chart of one metric over the last few minutes.
import type { WriteRates } from '@corral/cluster';
import { effect } from '@preact/signals';
import { useLayoutEffect, useRef } from 'preact/hooks';
import uPlot from 'uplot';
import { now, rates } from '../common/state.js';
import { formatClockTime } from '../format/time.js';
import { toSeries, computeTimeRange } from './series.js';

const height = 110;

type ChartProps = {
  readonly color: 'accent' | 'warning';
  /** Returns null if the sample has no value for this chart. */
  readonly getValue: (rates: WriteRates) => number | null;
};

export function Chart({ color: colorName, getValue }: ChartProps) {
  const container = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const { current } = container;
    if (current === null) return undefined;
    const data = (): uPlot.AlignedData => toSeries(rates.value, getValue);
    const darkModeQuery = matchMedia('(prefers-color-scheme: dark)');
    let chart: uPlot | undefined;
    const draw = (): void => {
      chart?.destroy();
      chart = new uPlot(buildChartOptions(current, colorName), data(), current);
    };
    const stop = effect(() => {
      const series = data();
      chart?.setData(series);
    });
    const observer = new ResizeObserver(() => {
      if (chart === undefined) draw();
      else chart.setSize({ width: current.clientWidth, height });
    });
    observer.observe(current);
    darkModeQuery.addEventListener('change', draw);
    return () => {
      stop();
      observer.disconnect();
      darkModeQuery.removeEventListener('change', draw);
      chart?.destroy();
    };
  }, [colorName, getValue]);
  return <div class="chart" ref={container} aria-hidden="true" />;
}

function buildChartOptions(container: HTMLElement, colorName: string): uPlot.Options {
  const style = getComputedStyle(container);
  const resolveColor = (name: string): string => {
    // A canvas does not support the CSS function light-dark(), so let the browser compute the color.
    container.style.color = `var(--${name})`;
    const { color } = style;
    container.style.color = '';
    return color;
  };
  const [axisColor, gridColor, seriesColor] = [
    resolveColor('quiet'),
    resolveColor('line'),
    resolveColor(colorName),
  ];
  const axis = { stroke: axisColor, font: `12px ${style.fontFamily}`, ticks: { show: false } };
  return {
    width: container.clientWidth,
    height,
    legend: { show: false },
    cursor: { show: false },
    scales: {
      x: { range: ({ data }) => computeTimeRange(data[0], now.peek()) },
      y: { range: (_, __, max) => [0, Math.max(1, max * 1.1)] },
    },
    axes: [
      {
        ...axis,
        size: 24,
        space: 80,
        grid: { show: false },
        values: (_, ticks) => ticks.map((seconds) => formatClockTime(seconds * 1_000)),
      },
      { ...axis, size: 44, space: 28, grid: { stroke: gridColor, width: 1 } },
    ],
    series: [
      {},
      {
        stroke: seriesColor,
        width: 2,
        fill: `color-mix(in srgb, ${seriesColor} 12%, transparent)`,
        points: { show: false },
      },
    ],
  };
}
