// A `UnitManager` that drives systemd through systemctl(1), on this machine or wherever `run`
// executes programs.
import { systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { UnitError } from '../files/unit-file.js';
import type { UnitErrorCode } from '../files/unit-file.js';
import { checkUnitName } from '../files/unit-name.js';
import { lastLine, runProgram } from '../processes/run-program.js';
import type { Finished, Run } from '../processes/run-program.js';
import { readList, readStatuses, shownProperties } from './shown-units.js';
import { stateWords, unknownUnit } from './unit-manager.js';
import type { UnitManager, UnitStatus } from './unit-manager.js';

type Ask = (...words: readonly string[]) => Promise<Finished>;

export function systemctlUnits(run: Run = runProgram, clock: Clock = systemClock): UnitManager {
  const ask: Ask = (...words) => run('systemctl', words);
  const units: UnitManager = {
    async daemonReload() {
      check(await ask('daemon-reload'));
    },

    async enable(unit, { runtime }) {
      // Like EnableUnitFiles, only create links, replacing existing ones. The caller reloads once
      // at the end.
      const flags = ['--no-reload', '--quiet', '--force', ...(runtime ? ['--runtime'] : [])];
      check(await ask(...flags, 'enable', '--', unit), 'E_UNIT_FILE');
    },

    async command(command, unit) {
      const finished = await ask(command, '--', unit);
      return finished.code === 0 ? 'done' : jobResult(finished);
    },

    async load(unit, text) {
      const path = pathOf(unit);
      check(await run('sh', ['-c', writeFile, 'sh', path], { input: text }), 'E_UNIT_FILE');
      try {
        // Enabling by path links the unit even if it has no [Install] section.
        await units.enable(path, { runtime: true });
      } catch (error) {
        await run('rm', ['-f', '--', path]);
        throw error;
      }
    },

    async unload(unit) {
      const path = pathOf(unit);
      checkUnlessAbsent(await ask('stop', '--', unit));
      checkUnlessAbsent(await ask('--no-reload', '--quiet', '--runtime', 'disable', '--', unit));
      check(await run('rm', ['-f', '--', path]));
      checkUnlessAbsent(await ask('reset-failed', '--', unit));
    },

    async start(unit) {
      checkUnitName(unit);
      check(await ask('--no-block', 'start', '--', unit), 'E_UNIT_START');
    },

    async stop(unit) {
      checkUnitName(unit);
      checkUnlessAbsent(await ask('--no-block', 'stop', '--', unit));
    },

    async states(names) {
      if (names?.length === 0) return [];
      names?.forEach(checkUnitName);
      const words = ['--all', '--timestamp=unix', `--property=${shownProperties}`];
      const shown = await ask(...words, 'show', '--', ...(names ?? ['*']));
      check(shown);
      const statuses = readStatuses(shown.output);
      // Report an alias under the requested name.
      return statuses.map((status, i) => ({ ...status, name: names?.[i] ?? status.name }));
    },

    onChange(listener) {
      const end = new AbortController();
      void watch(units, ask, { clock, signal: end.signal, listener });
      return () => end.abort();
    },
  };
  return units;
}

/** Copies stdin with cat. Node passes stdin as a socket, which cannot be reopened by path. */
const writeFile = 'umask 022 && mkdir -p "${1%/*}" && rm -f "$1" && cat >"$1"';

/** The same location that fleet uses for its units. */
function pathOf(unit: string): string {
  checkUnitName(unit);
  return `/run/fleet/units/${unit}`;
}

function check({ code, output }: Finished, error: UnitErrorCode = 'E_UNIT_MANAGER'): void {
  if (code !== 0) throw new UnitError(error, lastLine(output));
}

/** Tolerates the failure if systemd does not have the unit, because there is nothing to do. */
function checkUnlessAbsent(finished: Finished): void {
  if (!/not loaded|does not exist/.test(finished.output)) check(finished);
}

/**
 * Derives the job result from systemctl's output (systemctl.c, bus-wait-for-jobs.c). Throws if the
 * manager rejected the job instead, as it does for a missing or masked unit.
 */
function jobResult({ code, output }: Finished): string {
  if (/^Job for .* (failed|.*core dump)/m.test(output)) return 'failed';
  if (/dependency job for/i.test(output)) return 'dependency';
  if (/^Job for .* canceled/m.test(output)) return 'canceled';
  if (/^Job for .* timed out/m.test(output)) return 'timeout';
  if (/is not active, cannot/.test(output)) return 'failed';
  throw new UnitError('E_UNIT_MANAGER', lastLine(output), { details: { code } });
}

/** The same interval that fleet used. */
const watchMs = 1_000;

/** Implements `UnitManager.onChange` by polling, because systemctl cannot push changes. */
async function watch(
  units: UnitManager,
  ask: Ask,
  options: {
    readonly clock: Clock;
    readonly signal: AbortSignal;
    readonly listener: (unit: UnitStatus) => void;
  },
): Promise<void> {
  const { clock, signal, listener } = options;
  const known = new Map<string, string>();
  const tell = (unit: UnitStatus): void => {
    known.set(unit.name, stateWords(unit));
    if (!signal.aborted) listener(unit);
  };
  while (!signal.aborted) {
    // systemd does not respond while it is reloading or shutting down. The next poll catches up.
    (await differing(units, ask, known).catch(() => [])).forEach(tell);
    await clock.sleep(watchMs, { signal }).catch(() => undefined);
  }
}

async function differing(
  units: UnitManager,
  ask: Ask,
  known: ReadonlyMap<string, string>,
): Promise<readonly UnitStatus[]> {
  // Listing all units is much cheaper for systemd than showing all their properties.
  const listed = await ask('--all', '--plain', '--no-legend', 'list-units');
  check(listed);
  const now = readList(listed.output);
  const changed = [...now.keys()].filter((name) => now.get(name) !== known.get(name));
  // systemd drops inactive units from the list, although they may still have a file.
  const forgotten = [...known.keys()].filter(
    (name) => !now.has(name) && known.get(name) !== absent,
  );
  const found = await units.states([...changed, ...forgotten]);
  return found.filter((unit) => stateWords(unit) !== known.get(unit.name));
}

const absent = stateWords(unknownUnit(''));
