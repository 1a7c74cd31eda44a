// The `disk` fault makes a node's disk slow, full or failing.
import type { NodeFaultDescriptor } from './descriptor.js';
import { formatDuration } from './parameters.js';

type Disk = {
  readonly delayMs?: number | undefined;
  readonly full?: boolean | undefined;
  readonly error?: boolean | undefined;
};

export const disk: NodeFaultDescriptor<Disk> = {
  target: 'node',
  help: "make a node's disk slow, full or failing",
  past: 'impaired',
  parameters: {
    delayMs: {
      flag: 'delay',
      value: 'duration',
      help: 'time that each sync takes; approximate on a --disk',
      isOptional: true,
      max: 86_400_000,
    },
    full: { flag: 'full', value: 'switch', help: 'fail writes with ENOSPC', isOptional: true },
    error: { flag: 'error', value: 'switch', help: 'fail writes with EIO', isOptional: true },
  },
  buttons: [
    { label: 'Fill disk', values: { full: true } },
    { label: 'Fail disk', values: { error: true } },
    { label: 'Slow disk', values: { delayMs: 3_000 }, inputs: ['delayMs'] },
  ],
  findProblem(values, nameOf) {
    if (values.full === true && values.error === true)
      return `disk takes either ${nameOf('full')} or ${nameOf('error')}, but not both`;
    if (listAmounts(values).length > 0) return undefined;
    return `disk needs ${nameOf('delayMs')} with a duration above zero, ${nameOf('full')} or ${nameOf('error')}`;
  },
  chooseValues(degree) {
    if (degree < 0.6) return { delayMs: 100 + Math.round(degree * 5_000) };
    return degree < 0.8 ? { full: true } : { error: true };
  },
  machineRule: ({ delayMs = 0, full, error }) => ({
    syncDelayMs: delayMs,
    diskError: error === true ? 'EIO' : full === true ? 'ENOSPC' : undefined,
  }),
  listAmounts,
  formatLabel: (values) => `disk ${listAmounts(values).join(', ')}`,
  formatInjection: (nodes, values) =>
    `the disk of ${nodes} was made ${listAmounts(values).join(' and ')}`,
};

function listAmounts({ delayMs = 0, full, error }: Disk): readonly string[] {
  return [
    ...(error === true ? ['faulty'] : []),
    ...(full === true ? ['full'] : []),
    ...(delayMs > 0 ? [`slow by ${formatDuration(delayMs, ' ')}`] : []),
  ];
}
