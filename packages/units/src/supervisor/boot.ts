// Plans which units start when a node boots, from its targets and the commands in its cloud-config.
import { recordBoot } from '../conditions/first-boot.js';
import { hasDropIn, linkedUnits } from '../files/load.js';

/** A systemctl(1) command for a unit. */
export type UnitCommand = { readonly command: string; readonly unit: string };

export type BootOptions = {
  /**
   * Units to start even if no target wants them. Defaults to the stack's units that the
   * cloud-config configures.
   */
  readonly wanted?: readonly string[];
  /** A unit that waits for slow jobs only if After= or Before= requires it. */
  readonly urgent?: string;
};

type BootPlan = {
  readonly wanted: readonly string[];
  /** The units named by commands, which start one after another. */
  readonly sequential: readonly string[];
};

const bootTargets = ['sockets', 'timers', 'paths', 'multi-user', 'default'].map(
  (name) => `${name}.target`,
);

/** A unit named by a command starts in command order, even if a target also wants it. */
export function planBoot(
  root: string,
  commands: readonly UnitCommand[],
  options: BootOptions,
): BootPlan {
  recordBoot(root);
  const wanted = bootTargets.flatMap((target) => [
    ...linkedUnits(root, target, 'wants'),
    ...linkedUnits(root, target, 'requires'),
  ]);
  wanted.push(...(options.wanted ?? configuredUnits(root)));
  const commandStates = statesAfterCommands(commands);
  return {
    wanted: wanted.filter((name) => !commandStates.has(name)),
    sequential: [...commandStates].flatMap(([name, isUp]) => (isUp ? [name] : [])),
  };
}

/**
 * Starts the stack's units that a cloud-config configures without an explicit command, as
 * corral-node.service does in a container.
 */
function configuredUnits(root: string): readonly string[] {
  const stackUnits = ['etcd2.service', 'locksmithd.service'];
  return stackUnits.filter((name) => hasDropIn(root, name, '20-cloudinit.conf'));
}

/**
 * Returns which units are up after running `commands` on a freshly booted machine. Nothing is
 * running yet, so a restart is a start, and a reload does nothing.
 */
function statesAfterCommands(commands: readonly UnitCommand[]): ReadonlyMap<string, boolean> {
  const units = new Map<string, boolean>();
  for (const { command, unit } of commands) {
    const isUp = ['start', 'restart', 'reload-or-restart'].includes(command);
    if ((!isUp && command !== 'stop') || units.get(unit) === isUp) continue;
    units.delete(unit);
    units.set(unit, isUp);
  }
  return units;
}
