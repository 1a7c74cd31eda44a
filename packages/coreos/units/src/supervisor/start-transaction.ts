// Starts a set of units and their dependencies. Each unit's job waits for its predecessors,
// inspects the unit again, and then either starts or rejects it. (systemd.unit(5))
import { join } from 'node:path';
import { errorMessage, isOutOfDescriptors } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import { PassiveUnit } from '../kinds/passive-unit.js';
import type { PassiveUnitConfig, TriggeredUnit, TriggerWatcher } from '../kinds/passive-unit.js';
import type { RunningUnit } from '../kinds/running-unit.js';
import type { JobResult } from '../manager/unit-manager.js';
import type { UnitDependencies } from '../options/dependencies.js';
import { allExecLines } from '../options/service.js';
import type { Service } from '../options/service.js';
import { hostProcessManager } from '../processes/processes.js';
import type { ProcessManager } from '../processes/processes.js';
import { CommandBuilder } from '../services/command-builder.js';
import type { HostMapping } from '../services/command-builder.js';
import { RunningService } from '../services/running-service.js';
import type { OnServiceChange, ServiceState, UnitState } from '../services/service-state.js';
import { createUnitJournal } from '../services/unit-journal.js';
import type { StartableUnit } from './inspect.js';
import type { Job, JobQueue, JobRequest } from './job-queue.js';
import { computeSequentialOrdering } from './ordering.js';
import { inspectNodeUnit, planStart } from './start-plan.js';
import { decideStart } from './start-decision.js';
import type { UnitTable } from './unit-table.js';

export type Jobs = ReadonlyMap<string, Job>;

export type NodeOptions = {
  readonly root: string;
  readonly logFolder: string;
  readonly mapping: HostMapping;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly processes?: ProcessManager;
};

type TransactionContext = {
  readonly node: NodeOptions;
  readonly units: UnitTable;
  readonly queue: JobQueue;
  readonly start: (name: string) => Promise<JobResult>;
  readonly stop: (name: string) => Promise<void>;
  /** Called when a unit's summary state changes. */
  readonly onStateChange: (
    name: string,
    state: UnitState['state'],
    dependencies: UnitDependencies,
  ) => void;
};

export class StartTransaction {
  readonly #context: TransactionContext;
  #jobs: Jobs = new Map();

  constructor(context: TransactionContext) {
    this.#context = context;
  }

  /**
   * Queues start jobs for the units and their dependencies, and returns the jobs. Units that are
   * already up get none. The units in `sequential` start one at a time.
   */
  queue(names: readonly string[], sequential: readonly string[] = []): Jobs {
    const { node, queue, units } = this.#context;
    const plan = planStart(names, node);
    const extraAfter = computeSequentialOrdering(sequential, plan);
    const requests = [...plan].flatMap(([name, { After, Before }]): JobRequest[] => {
      if (units.isUp(name) && !queue.has(name)) return [];
      const order = { After: [...After, ...(extraAfter.get(name) ?? [])], Before };
      return [{ name, order, run: (isCanceled) => this.#run(name, isCanceled) }];
    });
    this.#jobs = queue.add(requests);
    return this.#jobs;
  }

  async #run(name: string, isCanceled: () => boolean): Promise<JobResult> {
    const { node, units } = this.#context;
    const inspection = inspectNodeUnit(node, name);
    units.recordInspection(name, inspection.warnings ?? []);
    const decision = decideStart(node, name, inspection, {
      resultOf: (other) => this.#jobs.get(other)?.result,
      isActive: (other) => units.isUp(other) || inspectNodeUnit(node, other).kind === 'placeholder',
    });
    if (decision.kind === 'already-active') return 'done';
    if (decision.kind === 'skipped') return this.#skip(name, decision.reason);
    if (decision.kind === 'failed') {
      return units.reject(name, 'failed', decision.reason, decision.result);
    }
    return this.#start(name, decision.startable, decision.relations, isCanceled);
  }

  async #start(
    name: string,
    startable: StartableUnit,
    dependencies: UnitDependencies,
    isCanceled: () => boolean,
  ): Promise<JobResult> {
    const { node, units, stop, onStateChange } = this.#context;
    for (const [other, entry] of units.started) {
      const isConflict =
        dependencies.Conflicts.includes(other) || entry.dependencies.Conflicts.includes(name);
      if (!isConflict || other === name || !units.isUp(other)) continue;
      node.logger.info('stopped unit', { unit: other, conflictsWith: name });
      await stop(other);
    }
    // Wait for the previous run of the unit to finish stopping.
    await units.started.get(name)?.running.stop();
    if (isCanceled()) return 'canceled';
    const { inside: chroot } = node.mapping;
    const lines = startable.kind === 'service' ? allExecLines(startable.service) : [];
    const skipReason = lines.length > 0 ? await chroot?.refusal(lines, name) : undefined;
    if (skipReason !== undefined) return this.#skip(name, skipReason);
    if (isCanceled()) return 'canceled';
    const onChange = (isSummaryChanged: boolean): void => {
      if (units.started.get(name)?.running !== running) return;
      units.notify(name);
      if (isSummaryChanged) onStateChange(name, running.state.summary, dependencies);
    };
    const running =
      startable.kind === 'service'
        ? this.#createService(name, startable.service, onChange)
        : this.#createPassive(name, startable.config, onChange);
    units.started.set(name, { running, dependencies });
    return running.start();
  }

  #createPassive(name: string, config: PassiveUnitConfig, onChange: OnServiceChange): RunningUnit {
    const { node, units, start } = this.#context;
    const { root, logFolder: logDir, clock, mapping } = node;
    const { machineId } = mapping.specifiers;
    const journal = createUnitJournal(join(logDir, `${name}.log`), clock);
    const { bootedAt } = units.runHistory;
    const context = {
      name,
      root,
      clock,
      bootedAt,
      machineId,
      address: mapping.address,
      mounts: mapping.mounts,
    };
    const triggered = createTriggeredUnit(config.triggeredUnitName ?? '', units, start);
    const createWatcher = (state: ServiceState): TriggerWatcher =>
      config.createWatcher({ ...context, state, triggered });
    return new PassiveUnit({
      name,
      triggeredUnitName: config.triggeredUnitName,
      createWatcher,
      clock,
      journal,
      onChange,
    });
  }

  #createService(name: string, service: Service, onChange: OnServiceChange): RunningUnit {
    const { units } = this.#context;
    const { root, logFolder: logDir, mapping, clock, logger } = this.#context.node;
    const logFile = join(logDir, `${name}.log`);
    const builder = new CommandBuilder({
      name,
      service,
      root,
      mapping,
      logFile,
      sockets: () => units.socketsFor(name),
    });
    return new RunningService({
      name,
      service,
      root,
      builder,
      processes: this.#context.node.processes ?? hostProcessManager,
      startLimit: units.startLimitOf(name),
      clock,
      logger,
      journal: createUnitJournal(logFile, clock),
      activeStatusNote: builder.ignoresUser
        ? `runs as this user, not as ${service.user}`
        : undefined,
      onChange,
    });
  }

  #skip(name: string, reason: string): 'skipped' {
    this.#context.node.logger.info('skipped unit', { unit: name, reason });
    return this.#context.units.reject(name, 'skipped', reason, 'skipped');
  }
}

function createTriggeredUnit(
  name: string,
  units: UnitTable,
  start: (name: string) => Promise<JobResult>,
): TriggeredUnit {
  return {
    name,
    get runHistory() {
      return units.runHistory.get(name);
    },
    async start() {
      const { startCount } = units.runHistory.get(name);
      const result = await start(name).catch((error: unknown) => {
        if (isOutOfDescriptors(error)) throw error;
        return errorMessage(error);
      });
      const { isUp, startCount: newCount } = units.runHistory.get(name);
      if (isUp || newCount > startCount || result === 'canceled') return undefined;
      const reason =
        units.rejectionOf(name)?.reason ?? units.started.get(name)?.running.state.reason;
      return `${name} does not start: ${reason ?? result}`;
    },
    onChange: (listener) =>
      units.onChange((changed) => {
        if (changed === name) listener();
      }),
  };
}
