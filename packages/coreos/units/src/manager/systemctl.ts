// A `UnitManager` that drives systemd through systemctl(1). The `run` function decides where
// systemctl executes, by default on this machine.
import { systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { UnitError } from '../files/unit-file.js';
import type { UnitErrorCode } from '../files/unit-file.js';
import { checkUnitName } from '../files/unit-name.js';
import { lastLine, runProgram } from '../processes/run-program.js';
import type { ProgramResult, ProgramRunner } from '../processes/run-program.js';
import { ChangeTracker, pollIntervalMs } from './change-tracker.js';
import { parseListUnitsOutput, parseUnitStatuses, showProperties } from './systemctl-output.js';
import type { UnitManager, UnitStatus } from './unit-manager.js';

type Systemctl = (...args: readonly string[]) => Promise<ProgramResult>;

/** Where `load` stores unit files. The original fleet uses the same directory. */
export const fleetUnitDir = '/run/fleet/units/';
export const runtimeLinkDir = '/run/systemd/system/';
/**
 * A drop-in lets a unit start only while it has a marker file here. `unload` removes the marker first. A
 * socket, timer or dependency could otherwise restart the unit, which would then lose its ExecStop= with its file.
 */
const markerDir = '/run/fleet/startable/';

export function systemctlUnitManager(
  run: ProgramRunner = runProgram,
  clock: Clock = systemClock,
): UnitManager {
  const systemctl: Systemctl = (...args) => run('systemctl', args);
  const units: UnitManager = {
    async daemonReload() {
      throwIfFailed(await systemctl('daemon-reload'));
    },

    async enable(unit, { runtime }) {
      // Like systemd's EnableUnitFiles call, only create or replace the links. The caller reloads
      // systemd once, after all units are enabled.
      const flags = ['--no-reload', '--quiet', '--force', ...(runtime ? ['--runtime'] : [])];
      throwIfFailed(await systemctl(...flags, 'enable', '--', unit), 'E_UNIT_FILE');
    },

    async command(command, unit) {
      const result = await systemctl(command, '--', unit);
      return result.code === 0 ? 'done' : parseJobResult(result);
    },

    async load(unit, text) {
      const { path, marker, dropIn } = resolveUnitPaths(unit);
      throwIfFailed(
        await run('sh', ['-c', installScript, 'sh', path, marker, dropIn], { input: text }),
        'E_UNIT_FILE',
      );
      try {
        // Enabling by path links the unit even if it has no [Install] section.
        await units.enable(path, { runtime: true });
      } catch (error) {
        await run('sh', ['-c', uninstallScript, 'sh', path, marker, dropIn]);
        throw error;
      }
    },

    async unload(unit) {
      const { path, marker, dropIn } = resolveUnitPaths(unit);
      throwIfFailed(await run('rm', ['-f', '--', marker]));
      throwIfFailedUnlessMissing(await forceStop(unit, run));
      throwIfFailedUnlessMissing(
        await systemctl('--no-reload', '--quiet', '--runtime', 'disable', '--', unit),
      );
      throwIfFailed(await run('sh', ['-c', uninstallScript, 'sh', path, marker, dropIn]));
      throwIfFailedUnlessMissing(await systemctl('reset-failed', '--', unit));
    },

    async start(unit) {
      checkUnitName(unit);
      throwIfFailed(await systemctl('--no-block', 'start', '--', unit), 'E_UNIT_START');
    },

    async stop(unit) {
      checkUnitName(unit);
      throwIfFailedUnlessMissing(await systemctl('--no-block', 'stop', '--', unit));
    },

    async states(names) {
      if (names?.length === 0) return [];
      names?.forEach(checkUnitName);
      const args = ['--all', '--timestamp=unix', `--property=${showProperties}`];
      const result = await systemctl(...args, 'show', '--', ...(names ?? ['*']));
      throwIfFailed(result);
      const statuses = await resolveRuntimeLinks(parseUnitStatuses(result.output), run);
      // systemd resolves an alias to the real unit name. Report the name that the caller used instead.
      return statuses.map((status, i) => ({ ...status, name: names?.[i] ?? status.name }));
    },

    onChange(listener) {
      const controller = new AbortController();
      const tracker = new ChangeTracker({
        list: () => listUnits(run),
        states: (names) => units.states(names),
      });
      void watch(tracker, { clock, signal: controller.signal, listener });
      return () => controller.abort();
    },
  };
  return units;
}

export async function listUnits(run: ProgramRunner): Promise<ReadonlyMap<string, string>> {
  const result = await run('systemctl', ['--all', '--plain', '--no-legend', 'list-units']);
  throwIfFailed(result);
  return parseListUnitsOutput(result.output);
}

/**
 * A shell script that writes stdin to the unit file $1, and creates the marker $2 and the drop-in $3. It uses
 * cat because Node passes stdin as a socket, which cannot be opened as /dev/stdin.
 */
const installScript =
  'umask 022 && mkdir -p "${1%/*}" "${2%/*}" "${3%/*}" && : >"$2" && ' +
  'printf "[Unit]\\nAssertPathExists=%s\\n" "$2" >"$3" && rm -f "$1" && cat >"$1"';
/** Undoes `installScript`. The drop-in's directory stays if it has other files. */
const uninstallScript = 'rm -f "$@" && { rmdir "${3%/*}" 2>/dev/null || :; }';
const allowStopScript = 'mkdir -p "${1%/*}" && printf "[Unit]\\nRefuseManualStop=no\\n" >>"$1"';

function resolveUnitPaths(unit: string): Readonly<Record<'path' | 'marker' | 'dropIn', string>> {
  checkUnitName(unit);
  return {
    path: `${fleetUnitDir}${unit}`,
    marker: `${markerDir}${unit}`,
    // The name sorts last, so that other drop-ins do not override this one.
    dropIn: `${runtimeLinkDir}${unit}.d/zz-fleet.conf`,
  };
}

/** Stops a unit even if it has RefuseManualStop=, because another machine may be about to start it. */
async function forceStop(unit: string, run: ProgramRunner): Promise<ProgramResult> {
  const result = await run('systemctl', ['stop', '--', unit]);
  if (!result.output.includes('may be requested by dependency only')) return result;
  throwIfFailed(await run('sh', ['-c', allowStopScript, 'sh', resolveUnitPaths(unit).dropIn]));
  throwIfFailed(await run('systemctl', ['daemon-reload']));
  return run('systemctl', ['stop', '--', unit]);
}

/** For a unit from `load`, systemd reports the link, but fleet recognizes its units by their files. */
async function resolveRuntimeLinks(
  statuses: readonly UnitStatus[],
  run: ProgramRunner,
): Promise<readonly UnitStatus[]> {
  const links = statuses.flatMap(({ fragmentPath = '' }) =>
    fragmentPath.startsWith(runtimeLinkDir) ? fragmentPath : [],
  );
  if (links.length === 0) return statuses;
  const result = await run('readlink', ['-m', '--', ...links]);
  throwIfFailed(result);
  const files = result.output.split('\n');
  return statuses.map((status) => ({
    ...status,
    fragmentPath: files[links.indexOf(status.fragmentPath ?? '')] ?? status.fragmentPath,
  }));
}

function throwIfFailed(
  { code, output }: ProgramResult,
  errorCode: UnitErrorCode = 'E_UNIT_MANAGER',
): void {
  if (code !== 0) throw new UnitError(errorCode, lastLine(output));
}

/** Throws if the command failed, unless the reason is that systemd does not have the unit. */
function throwIfFailedUnlessMissing(result: ProgramResult): void {
  if (!/not loaded|does not exist/.test(result.output)) throwIfFailed(result);
}

/**
 * Derives the job result from the output of a failed systemctl command (systemctl.c,
 * bus-wait-for-jobs.c). Throws if systemd never created a job, as for a missing or masked unit.
 */
function parseJobResult({ code, output }: ProgramResult): string {
  if (/^Job for .* (failed|.*core dump)/m.test(output)) return 'failed';
  if (/dependency job for/i.test(output)) return 'dependency';
  if (/^Job for .* canceled/m.test(output)) return 'canceled';
  if (/^Job for .* timed out/m.test(output)) return 'timeout';
  if (/is not active, cannot/.test(output)) return 'failed';
  throw new UnitError('E_UNIT_MANAGER', lastLine(output), { details: { code } });
}

/** Implements `UnitManager.onChange` by polling, because systemctl cannot push changes. */
async function watch(
  tracker: ChangeTracker,
  options: {
    readonly clock: Clock;
    readonly signal: AbortSignal;
    readonly listener: (unit: UnitStatus) => void;
  },
): Promise<void> {
  const { clock, signal, listener } = options;
  const notify = (unit: UnitStatus): void => {
    if (!signal.aborted) listener(unit);
  };
  while (!signal.aborted) {
    // Ignore a failed poll, because systemd does not respond while it is reloading or shutting down. The
    // next poll catches up.
    (await tracker.findChanges({ mayFilesDiffer: true }).catch(() => [])).forEach(notify);
    await clock.sleep(pollIntervalMs, { signal }).catch(() => undefined);
  }
}
