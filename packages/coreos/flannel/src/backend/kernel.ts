// Applies a backend's desired state to the kernel. Commands are batched, so only a few processes
// are spawned.
import { FlannelError } from '../errors.js';
import { planDevices, planChanges } from './plan.js';
import { stateQueries, parseKernelState } from './kernel-state.js';
import type { KernelState } from './kernel-state.js';
import type { ProgramRunner } from './run-program.js';
import type { Device, DesiredState } from './desired-state.js';

/**
 * Runs the commands that bring the kernel to the desired state. A failed command does not stop the
 * others. Afterwards, throws a `FlannelError` E_PROGRAM that lists all failures.
 */
export async function syncKernel(
  run: ProgramRunner,
  getDesired: () => DesiredState,
): Promise<void> {
  const current = await readKernelState(run);
  const { ip, bridge } = planChanges(getDesired(), current);
  const failures = [await runBatch(run, 'ip', ip), await runBatch(run, 'bridge', bridge)].flat();
  if (failures.length > 0) throw new FlannelError('E_PROGRAM', failures.join('; '));
}

/** Creates or updates only the device, and leaves its entries unchanged. */
export async function ensureDevice(
  run: ProgramRunner,
  device: Device,
  { devices }: KernelState,
): Promise<void> {
  const { commands } = planDevices(device, devices);
  const failures = await runBatch(run, 'ip', commands);
  if (failures.length > 0) throw new FlannelError('E_PROGRAM', failures.join('; '));
}

export async function readKernelState(run: ProgramRunner): Promise<KernelState> {
  const ipOutput = await run(['ip', '-json', '-details', '-batch', '-'], stateQueries);
  const current = parseKernelState(ipOutput, '');
  if (!current.devices.some(({ isManaged }) => isManaged)) return current;
  return parseKernelState(ipOutput, await run(['bridge', '-json', 'fdb', 'show']));
}

/** Runs the commands and returns a message for each one that failed. */
async function runBatch(
  run: ProgramRunner,
  program: 'ip' | 'bridge',
  commands: readonly string[],
): Promise<readonly string[]> {
  if (commands.length === 0) return [];
  try {
    await run([program, '-force', '-batch', '-'], commands);
    return [];
  } catch (error) {
    if (!(error instanceof FlannelError && error.code === 'E_PROGRAM')) throw error;
    return parseBatchFailures(program, commands, error.message);
  }
}

/** In batch mode, each error message is followed by the command's line number, as in `Command failed -:2`. */
function parseBatchFailures(
  program: string,
  commands: readonly string[],
  stderr: string,
): readonly string[] {
  const matches = [...stderr.matchAll(/([^]*?)\nCommand failed -:(\d+)\n?/g)];
  if (matches.length === 0) return [`${program}: ${stderr}`];
  return matches.map(([, message = '', line]) => {
    return `${program} ${commands[Number(line) - 1]}: ${message.trim()}${formatAdvice(message)}`;
  });
}

const adviceByPattern: readonly (readonly [RegExp, string])[] = [
  [/invalid gateway/, 'host-gw needs all nodes in one network without routers: use vxlan'],
  [/not permitted/, 'run flanneld as root, or give it CAP_NET_ADMIN'],
];

function formatAdvice(message: string): string {
  const [, advice] = adviceByPattern.find(([pattern]) => pattern.test(message)) ?? [];
  return advice === undefined ? '' : ` (${advice})`;
}
