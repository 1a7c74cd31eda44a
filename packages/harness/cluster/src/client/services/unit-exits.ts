// Finds the exits of the service's units that no fault caused. It reads their logs, because systemd's count of
// restarts is lost in a reboot, and misses a unit that has no restart policy.
import type { FaultSpec } from '@corral/check';
import { listStoppedNodes, listWatchedUnits } from '@corral/check/service';
import type { ServiceLayout, UnitExit } from '@corral/check/service';
import { systemClock } from '@corral/kit';
import type { Environment } from '../../model/runtime/provider.js';
import type { HostCluster } from './service-cluster.js';
import { accessNode } from './service-logs.js';

/** A period of wall time in which a fault ended one unit of a node, or all of them. */
type Kill = {
  readonly node: string;
  readonly unit: string | undefined;
  readonly from: number;
  readonly to: number;
};

type LogCursor = {
  /** The ISO 8601 time of the last line that was read. */
  time: string;
  state: 'running' | 'stopping' | 'exited';
};

/** systemd may log an exit after the injection has ended. */
const logDelayMs = 3_000;

export class UnitExitReader {
  readonly #cluster: HostCluster;
  readonly #layout: ServiceLayout;
  readonly #environment: Environment;
  readonly #openedAt = new Date(systemClock.wallTime()).toISOString();
  readonly #kills = new Set<Kill>();
  /** By "NODE UNIT". */
  readonly #cursors = new Map<string, LogCursor>();

  constructor(cluster: HostCluster, layout: ServiceLayout, environment: Environment) {
    this.#cluster = cluster;
    this.#layout = layout;
    this.#environment = environment;
  }

  /** Attributes the exits during `inject` to the fault. */
  during<T>(spec: FaultSpec, inject: () => Promise<T>): Promise<T> {
    const unit = 'unit' in spec ? spec.unit : undefined;
    const from = systemClock.wallTime();
    // An injection that fails may still have hit some of its nodes.
    return inject().finally(() => {
      // A node that is down logs nothing more, so a later exit belongs to its next boot.
      const to = systemClock.wallTime() + (unit === undefined ? 0 : logDelayMs);
      for (const node of listStoppedNodes(spec)) this.#kills.add({ node, unit, from, to });
    });
  }

  /** Returns the exits on the node since the last call. */
  async read(node: string): Promise<readonly UnitExit[]> {
    const access = await accessNode(this.#cluster, this.#environment, node);
    const exits: UnitExit[] = [];
    for (const unit of listWatchedUnits(this.#layout, node)) {
      const key = `${node} ${unit}`;
      const cursor = this.#cursors.getOrInsert(key, { time: this.#openedAt, state: 'running' });
      const log = access.log({ unit, since: cursor.time, follow: false });
      const lines = await log.more().finally(() => log.close());
      for (const { text, time } of lines.filter((line) => line.time > cursor.time)) {
        cursor.time = time;
        const exitStatus = advance(cursor, unit, text);
        if (exitStatus === undefined || this.#claimKill(node, unit, Date.parse(time))) continue;
        const at = systemClock.now() - (systemClock.wallTime() - Date.parse(time));
        this.#cluster.timeline.note(at, `${unit} exits on ${node} (${exitStatus})`, 'note', [node]);
        exits.push({ node, unit, at, status: exitStatus });
      }
    }
    return exits;
  }

  /** Whether a fault explains the exit. The kill of a unit explains only one. */
  #claimKill(node: string, unit: string, at: number): boolean {
    const match = [...this.#kills].find(
      (kill) =>
        kill.node === node && (kill.unit ?? unit) === unit && kill.from <= at && at <= kill.to,
    );
    if (match?.unit !== undefined) this.#kills.delete(match);
    return match !== undefined;
  }
}

/**
 * Follows the unit's state through one line of its log, and returns the status of an exit that nobody requested.
 * Only container nodes log an exit after a requested stop, and they log "Stopping" before it.
 */
function advance(cursor: LogCursor, unit: string, text: string): string | undefined {
  const { state } = cursor;
  if (/^\S+ systemd\[1\]: Stopping /.test(text)) cursor.state = 'stopping';
  else if (/^\S+ systemd\[1\]: Start(ing|ed) /.test(text) || text.includes(`Started ${unit}`))
    cursor.state = 'running';
  if (state === 'stopping') return undefined;
  const failure = /^code=\w+, status=[\w/]+/.exec(
    text.split(`${unit}: Main process exited, `)[1] ?? '',
  )?.[0];
  const isCleanExit = state === 'running' && text.includes(`${unit}: Deactivated successfully`);
  if (failure === undefined && !isCleanExit) return undefined;
  cursor.state = 'exited';
  return failure ?? 'code=exited, status=0';
}
