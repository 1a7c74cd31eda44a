// The `slow` fault adds latency to a network link, or limits its bandwidth.
import type { LinkFaultDescriptor } from './descriptor.js';

type Slow = {
  readonly delayMs: number;
  readonly jitterMs: number;
  readonly bytesPerSecond?: number | undefined;
};

export const slow: LinkFaultDescriptor<Slow> = {
  target: 'link',
  help: 'add latency to a link, such as n1:n3, or limit its bandwidth',
  past: 'slowed',
  parameters: {
    delayMs: { flag: 'delay', value: 'duration', help: 'latency to add' },
    jitterMs: {
      flag: 'jitter',
      value: 'duration',
      help: 'maximum random latency to add on top of --delay',
    },
    bytesPerSecond: {
      flag: 'rate',
      value: 'rate',
      help: 'bandwidth limit, such as 1mbit',
      isOptional: true,
    },
  },
  buttons: [
    { label: 'Slow', values: { delayMs: 100, jitterMs: 0 }, inputs: ['delayMs', 'bytesPerSecond'] },
  ],
  findProblem: ({ delayMs, jitterMs, bytesPerSecond }, nameOf) =>
    (delayMs ?? jitterMs ?? bytesPerSecond) === undefined
      ? `slow needs at least one of ${nameOf('delayMs')}, ${nameOf('jitterMs')} and ${nameOf('bytesPerSecond')}`
      : undefined,
  chooseValues: (degree) => ({ delayMs: 20 + Math.round(degree * 300), jitterMs: 20 }),
  probeValues: { delayMs: 1, jitterMs: 0 },
  linkRule: ({ delayMs, jitterMs, bytesPerSecond }) => ({ delayMs, jitterMs, bytesPerSecond }),
  listAmounts,
  formatLabel: (values) => ['slow', ...listAmounts(values)].join(', '),
  formatReport({ delayMs, jitterMs, bytesPerSecond }) {
    const texts = [delayMs, jitterMs && `0..${jitterMs}`, bytesPerSecond];
    return `slowed: ${texts.filter((text) => text !== undefined).join(', ')}`;
  },
};

function listAmounts({ delayMs, jitterMs, bytesPerSecond }: Slow): readonly string[] {
  return [
    ...(delayMs > 0 || jitterMs > 0
      ? [`${delayMs}${jitterMs > 0 ? ` to ${delayMs + jitterMs}` : ''} ms`]
      : []),
    ...(bytesPerSecond === undefined
      ? []
      : [`${Number(((bytesPerSecond * 8) / 1e6).toPrecision(3))} Mbit/s`]),
  ];
}
