// The `clock` fault shifts the wall clock of Corral's programs on a node. The monotonic clock is not
// affected.
import type { NodeFaultDescriptor } from './descriptor.js';
import { formatDuration } from './parameters.js';

const hourMs = 3_600_000;

export const clock: NodeFaultDescriptor<{ readonly offsetMs: number }> = {
  target: 'node',
  help: "set the wall clock of Corral's programs on a node ahead or back",
  past: 'skewed',
  parameters: {
    offsetMs: {
      flag: 'offset',
      value: 'offset',
      help: 'time to add to the clock, such as 30s or -1h',
      // The offset is limited to ten years, which keeps the shifted clock after 1970.
      max: 87_600 * hourMs,
    },
  },
  buttons: [{ label: 'Shift clock', values: { offsetMs: -hourMs }, inputs: ['offsetMs'] }],
  keepsServing: true,
  findProblem: ({ offsetMs = 0 }, nameOf) =>
    offsetMs === 0
      ? `clock needs ${nameOf('offsetMs')} with a duration other than zero`
      : undefined,
  chooseValues: (degree) => ({ offsetMs: Math.round((2 * degree - 1) * 3_600) * 1_000 || -hourMs }),
  machineRule: ({ offsetMs }) => ({ clockOffsetMs: offsetMs }),
  listAmounts: ({ offsetMs }) => [formatOffset(offsetMs)],
  formatLabel: ({ offsetMs }) => `clock ${formatOffset(offsetMs)}`,
  formatInjection: (nodes, { offsetMs }) =>
    `the clock of Corral's programs on ${nodes} was set ${formatOffset(offsetMs)}`,
};

function formatOffset(offsetMs: number): string {
  return `${formatDuration(Math.abs(offsetMs), ' ')} ${offsetMs < 0 ? 'back' : 'ahead'}`;
}
