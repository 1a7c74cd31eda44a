// Parses and caches the output of `/usr/lib/corral/units`, which lists the state of a node's units.
import { errorMessage, notObserved } from '@corral/kit';
import type { Clock, MissingObservation } from '@corral/kit';
import type { ContainerHealth, NodeUnitInfo } from '../../../model/runtime/runtime.js';
import { isGlobalValue } from '../../../model/status/user-units.js';
import type { ExecResult } from './exec.js';
import type { StoreProcess } from '../../../model/store-settings/observed-store.js';
import { waitAtMost } from '../../../model/runtime/wait-at-most.js';

/**
 * A script that restarts the unit named by $0, even if the unit has hit its start limit. It then
 * prints the unit list, because a separate query could return the old state on a busy host, and
 * each exec takes as long as starting a container.
 * If $1 is "kill", the main process gets SIGKILL and no other signal. If Restart= has already
 * started a replacement process, that one keeps running.
 */
export const restartScript = `systemctl reset-failed "$0" 2>/dev/null
if [ "$1" = kill ]; then
  pid=$(systemctl show --property=MainPID --value "$0")
  [ "$pid" = 0 ] || kill -KILL "$pid"
  while [ "$pid" != 0 ] && kill -0 "$pid" 2>/dev/null; do sleep 0.01; done
  systemctl start "$0"
else
  systemctl restart "$0"
fi || exit
/usr/lib/corral/units
exit 0`;

/** The prefix of a line that reports a cloud-config failure instead of a unit. */
const failurePrefix = '!\t';

const unitDetailPattern = /^unit-(restarts|uptime|global|container) (\S+) (\S*).*\n?/gm;

/**
 * Parses the unit list: each unit's state, restart count and uptime, and whether it is a global fleet unit.
 * Older node images report only the states.
 */
export function parseUnits(text: string): readonly NodeUnitInfo[] {
  const details = new Map(
    [...text.matchAll(unitDetailPattern)].map(([, kind, name, value]) => [
      `${kind} ${name}`,
      value,
    ]),
  );
  // systemd forgets at a reboot that the container of a Compose service has completed.
  const [, completed] = /^unit-container (\S+) completed,/m.exec(text) ?? [];
  const units = parseStates(text.replace(unitDetailPattern, '')).filter(
    ({ name }) => name !== completed,
  );
  if (completed !== undefined) units.push({ name: completed, state: 'inactive', detail: 'done' });
  return units.map((unit) => {
    const [state, exitCode, health] = details.get(`container ${unit.name}`)?.split(',') ?? [];
    const restarts = details.get(`restarts ${unit.name}`);
    const uptime = details.get(`uptime ${unit.name}`);
    // The unit of a container sleeps through its restart delay while it is activating.
    const isDelayed = unit.state === 'activating' && state === 'exited' && Number(restarts) > 0;
    return {
      ...(isDelayed && {
        detail: 'restarting' as const,
        reason: `it exited with code ${exitCode}`,
      }),
      ...unit,
      ...(state !== undefined && {
        container: {
          state,
          exitCode: Number(exitCode),
          ...(health && { health: health as ContainerHealth }),
        },
      }),
      ...(restarts !== undefined && { restarts: Number(restarts) }),
      ...(uptime !== undefined && { uptimeMs: Number(uptime) * 1_000 }),
      ...(isGlobalValue(details.get(`global ${unit.name}`)) && { isGlobal: true }),
    };
  });
}

/**
 * Parses one unit per line. The tab-separated fields are NAME, ActiveState, SubState, Result,
 * ConditionResult, MainPID, Type and StatusText, as printed by `systemctl show` (systemctl(1)).
 * Older images omit StatusText.
 */
function parseStates(text: string): readonly NodeUnitInfo[] {
  return text.split('\n').flatMap((line): NodeUnitInfo[] => {
    if (line.startsWith(failurePrefix)) return [];
    const [name = '', state = '', subState = '', result = '', condition = '', , type, status = ''] =
      line.split('\t');
    if (name === '' || state === '') return [];
    // Skip units that were never started. Their conditions have never been evaluated, which shows
    // as "-".
    if (state === 'inactive' && condition === '-') return [];
    if (state === 'failed') return [{ name, state, reason: `${subState}, ${result}` }];
    if (state === 'activating' && subState === 'auto-restart') {
      const reason = `it exited (${result})${status === '' ? '' : `: ${status}`}`;
      return [{ name, state, detail: 'restarting', reason }];
    }
    if (['active', 'activating'].includes(state) && status !== '')
      return [{ name, state, reason: status }];
    if (subState === 'exited') return [{ name, state, hasExited: true }];
    if (state === 'inactive' && condition === 'no') {
      const reason = 'a condition of the unit is not met';
      return [{ name, state: 'skipped', reason }];
    }
    // systemd does not distinguish a finished unit from a stopped one. A oneshot unit is rarely
    // stopped, so assume that it finished. After `reset-failed`, the result is `reset`.
    const isDone = state === 'inactive' && type === 'oneshot' && result === 'success';
    return [isDone ? { name, state, detail: 'done' } : { name, state }];
  });
}

/** Returns the parts of the cloud-config that could not be applied during this boot. */
export function parseConfigFailures(text: string): readonly string[] {
  const lines = text.split('\n').filter((line) => line.startsWith(failurePrefix));
  return lines.map((line) => line.slice(failurePrefix.length));
}

/** Returns the main PID of a unit in the node's PID namespace, or null if it has no main process. */
export function parseMainPid(text: string, unit: string): number | null {
  const line = text.split('\n').find((candidate) => candidate.startsWith(`${unit}\t`));
  const pid = Number(line?.split('\t')[5] ?? 0);
  return pid > 0 ? pid : null;
}

/** The lines that `/usr/lib/corral/store-process` adds to the unit list. */
const storeLinePattern = /^store-(arg|env|config|dir) (.*)\n?/gm;

/**
 * Parses the etcd process's arguments, environment, configuration and data directories from the unit list.
 * Returns undefined if etcd is not running, or if the image is too old to report it.
 */
export function parseStoreProcess(text: string): StoreProcess | undefined {
  const lines = [...text.matchAll(storeLinePattern)];
  const select = (kind: string): readonly string[] =>
    lines.flatMap(([, lineKind, value = '']) => (lineKind === kind ? [value] : []));
  if (lines.length === 0) return undefined;
  return {
    args: select('arg'),
    environment: select('env'),
    configLines: select('config'),
    dataDirs: select('dir'),
  };
}

/**
 * Shortens the unit list for use in an error message. Only the unit states and the cloud-config failures
 * remain.
 */
export function withoutStoreProcess(text: string): string {
  return text.replace(storeLinePattern, '').replace(unitDetailPattern, '');
}

const cacheTtlMs = 1_000;
const queryTimeoutMs = 2_000;

/**
 * Caches a node's unit list. Each query starts a process on the node, so calls in
 * quick succession share one result.
 */
export class UnitCache {
  readonly #clock: Clock;
  readonly #query: () => Promise<ExecResult>;
  #lastQuery:
    | { readonly startedAt: number; readonly number: number; readonly done: Promise<void> }
    | undefined;
  #text = '';
  /** Queries are numbered in the order in which they start. */
  #lastSequence = 0;
  #cachedSequence = 0;
  #failure: MissingObservation | undefined;

  constructor(clock: Clock, query: () => Promise<ExecResult>) {
    this.#clock = clock;
    this.#query = query;
  }

  /** The last unit list, or an empty string before the first one has been read. */
  get text(): string {
    return this.#text;
  }

  /** Why the last refresh left `text` outdated. Undefined once a unit list has arrived. */
  get failure(): MissingObservation | undefined {
    return this.#failure;
  }

  /** Caches a unit list that came with the node's boot report, or with the output of another command. */
  set(text: string): void {
    [this.#text, this.#cachedSequence] = [text, ++this.#lastSequence];
    this.#failure = undefined;
    this.#lastQuery = {
      startedAt: this.#clock.now(),
      number: this.#lastSequence,
      done: Promise.resolve(),
    };
  }

  /**
   * Empties the cache. Call this when the node boots again, because its old units may run on other nodes by
   * now.
   */
  clear(): void {
    this.set('');
    this.invalidate();
  }

  invalidate(): void {
    this.#lastQuery = undefined;
  }

  /**
   * Queries the node if the cache has expired. If the query fails or times out, for example
   * because the node was just paused, `text` keeps its previous value, and `failure` is set.
   */
  async refresh(): Promise<void> {
    if (
      this.#lastQuery === undefined ||
      this.#clock.now() - this.#lastQuery.startedAt > cacheTtlMs
    ) {
      const number = ++this.#lastSequence;
      this.#lastQuery = { startedAt: this.#clock.now(), number, done: this.#runQuery(number) };
    }
    const { number, done } = this.#lastQuery;
    const cachedSequenceBefore = this.#cachedSequence;
    await waitAtMost(this.#clock, queryTimeoutMs, () => done);
    // Report a timeout only if no unit list arrived during the wait. On a busy host, the response to an
    // earlier query may arrive instead, and that response is recent enough.
    if (this.#cachedSequence === cachedSequenceBefore && this.#cachedSequence < number)
      this.#failure ??= notObserved(`no response within ${queryTimeoutMs / 1000} s`);
  }

  async #runQuery(number: number): Promise<void> {
    const { code, stdout, stderr } = await this.#query().catch((error: unknown) => ({
      code: 1,
      stdout: '',
      stderr: errorMessage(error),
    }));
    // Discard this result if a later query has already stored its own.
    if (number < this.#cachedSequence) return;
    if (code === 0) [this.#text, this.#cachedSequence, this.#failure] = [stdout, number, undefined];
    else this.#failure = notObserved(stderr.trim() || `exit code ${code}`);
  }
}
