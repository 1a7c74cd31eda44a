// The health endpoints of etcd 3.5 (etcdhttp/health.go): /health in JSON, and /livez and /readyz as
// lists of checks.
import { Counter, errorMessage, renderMetricFamily } from '@corral/kit';
import type { HealthResult } from '../v2/http/v3-service.js';
import { alarmKind, alarmName } from './machine/alarms.js';
import type { V3Member } from './calls/v3-member.js';

type HealthCheck = () => Promise<void> | void;

export class HealthChecker {
  readonly #member: V3Member;
  /** Checks by path, then by name. */
  readonly #checksByPath: ReadonlyMap<string, ReadonlyMap<string, HealthCheck>>;
  readonly #runCounter = new Counter('etcd_server_healthchecks_total');
  /**
   * The latest result of each check, keyed by its metric labels. The value is 1 if the check
   * passed, otherwise 0.
   */
  readonly #lastResults = new Map<string, number>();

  constructor(member: V3Member) {
    this.#member = member;
    // This check always passes, because a member that can respond can also read its local state.
    const serializableReadCheck = ['serializable_read', () => undefined] as const;
    const checkNoCorruption = (): void => {
      if (member.machine.alarms.has(alarmKind.corrupt)) throw new Error('alarm activated: CORRUPT');
    };
    const checkNotLearner = (): void => {
      if (member.backend.isLearner) throw new Error('not supported for learner');
    };
    this.#checksByPath = new Map([
      ['/livez', new Map<string, HealthCheck>([serializableReadCheck])],
      [
        '/readyz',
        new Map<string, HealthCheck>([
          ['data_corruption', checkNoCorruption],
          serializableReadCheck,
          ['linearizable_read', () => member.readBarrier()],
          ['non_learner', checkNotLearner],
        ]),
      ],
    ]);
  }

  /** Runs the health check at `path`. Returns undefined if there is no such check. */
  handle(path: string, query: string): Promise<HealthResult> | undefined {
    const params = new URLSearchParams(query);
    const excluded = params.getAll('exclude');
    if (path === '/health')
      return this.#checkHealth(excluded, params.get('serializable') === 'true');
    const [, base = '', name] = /^(\/[^/]+)(?:\/([^/]+))?$/.exec(path) ?? [];
    const checks = this.#checksByPath.get(base);
    if (checks === undefined || (name !== undefined && !checks.has(name))) return undefined;
    const selected = [...checks].filter(([checkName]) =>
      name === undefined ? !excluded.includes(checkName) : checkName === name,
    );
    return this.#runAll(base.slice(1), selected, params.has('verbose'));
  }

  render(): string[] {
    return [
      ...renderMetricFamily('etcd_server_healthcheck', 'gauge', [...this.#lastResults]),
      ...this.#runCounter.render(),
    ];
  }

  async #checkHealth(excluded: readonly string[], isSerializable: boolean): Promise<HealthResult> {
    const reason = await this.#findProblem(excluded, isSerializable);
    const isHealthy = reason === '';
    return { isHealthy, body: JSON.stringify({ health: String(isHealthy), reason }) };
  }

  /** Returns the reason why the member is unhealthy, or '' if it is healthy. */
  async #findProblem(excluded: readonly string[], isSerializable: boolean): Promise<string> {
    const { machine, backend } = this.#member;
    for (const { alarm } of machine.alarms.all) {
      const name = alarmName(alarm);
      if (!excluded.includes(name)) return `ALARM ${name}`;
    }
    if (isSerializable) return '';
    // Report unhealthy until the member has published its name and client URLs, because etcd serves
    // no requests before that.
    if (backend.raft.leaderId === undefined || !backend.isPublished) return 'RAFT NO LEADER';
    try {
      await this.#member.readBarrier();
      return '';
    } catch (error) {
      return `RANGE ERROR:${errorMessage(error)}`;
    }
  }

  async #runAll(
    type: string,
    checks: readonly (readonly [string, HealthCheck])[],
    isVerbose: boolean,
  ): Promise<HealthResult> {
    const lines: string[] = [];
    let isHealthy = true;
    for (const [name, check] of checks) {
      try {
        await check();
        lines.push(`[+]${name} ok\n`);
        this.#recordResult(type, name, true);
      } catch (error) {
        isHealthy = false;
        lines.push(`[-]${name} failed: ${errorMessage(error)}\n`);
        this.#recordResult(type, name, false);
      }
    }
    const details = isHealthy && !isVerbose ? '' : lines.join('');
    return { isHealthy, body: isHealthy ? `${details}ok\n` : details };
  }

  #recordResult(type: string, name: string, hasPassed: boolean): void {
    this.#lastResults.set(`name="${name}",type="${type}"`, hasPassed ? 1 : 0);
    this.#runCounter.add(
      `name="${name}",status="${hasPassed ? 'success' : 'error'}",type="${type}"`,
    );
  }
}
