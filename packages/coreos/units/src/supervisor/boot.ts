// Plans which units start when a node boots, from its targets and the commands in its cloud-config.
import { recordBoot } from '../conditions/first-boot.js';
import { hasDropIn, listLinkedUnits } from '../files/load.js';

export type UnitCommand = { readonly command: string; readonly unit: string };

export type BootOptions = {
  /**
   * Units to start even if no target wants them. Defaults to etcd2 and locksmithd, if the
   * cloud-config configures them.
   */
  readonly wanted?: readonly string[];
  /**
   * A unit that stops waiting for its turn in the boot sequence if earlier jobs are slow. It still
   * honors After= and Before=.
   */
  readonly urgent?: string;
};

type BootPlan = {
  readonly wanted: readonly string[];
  /** The units that cloud-config commands start. They start one at a time, in this order. */
  readonly sequential: readonly string[];
};

const bootTargets = ['sockets', 'timers', 'paths', 'multi-user', 'default'].map(
  (name) => `${name}.target`,
);

/**
 * Records the boot in the node's root directory, and decides which units start. If a unit is both
 * wanted by a target and named by a command, the command determines when it starts.
 */
export function planBoot(
  root: string,
  commands: readonly UnitCommand[],
  options: BootOptions,
): BootPlan {
  recordBoot(root);
  const wanted = bootTargets.flatMap((target) => [
    ...listLinkedUnits(root, target, 'wants'),
    ...listLinkedUnits(root, target, 'requires'),
  ]);
  wanted.push(...(options.wanted ?? configuredUnits(root)));
  const commandStates = statesAfterCommands(commands);
  return {
    wanted: wanted.filter((name) => !commandStates.has(name)),
    sequential: [...commandStates].flatMap(([name, isUp]) => (isUp ? [name] : [])),
  };
}

/**
 * Returns the built-in units that the cloud-config configures. They start without an explicit
 * command. In a container, corral-node.service starts them the same way.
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
