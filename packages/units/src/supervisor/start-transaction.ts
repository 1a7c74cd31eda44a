// Starts a set of units and their dependencies. Each unit's job waits for its predecessors,
// inspects the unit again, and then either starts or rejects it. (systemd.unit(5))
import { join } from 'node:path';
import { errorMessage } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import { PassiveUnit } from '../kinds/passive-unit.js';
import type { PassiveUnitFile, TriggeredUnit, Watcher } from '../kinds/passive-unit.js';
import type { RunningUnit } from '../kinds/running-unit.js';
import type { JobResult } from '../manager/unit-manager.js';
import type { Relations } from '../options/relations.js';
import { allExecLines } from '../options/service.js';
import type { Service } from '../options/service.js';
import { machineProcesses } from '../processes/processes.js';
import type { Processes } from '../processes/processes.js';
import { CommandBuilder } from '../services/command-builder.js';
import type { ProcessMapping } from '../services/command-builder.js';
import { RunningService } from '../services/running-service.js';
import type { OnServiceChange, ServiceState, UnitState } from '../services/service-state.js';
import { unitJournal } from '../services/unit-journal.js';
import type { StartableUnit } from './inspect.js';
import type { Job, JobQueue, JobRequest } from './job-queue.js';
import { sequenceAsAfter } from './ordering.js';
import { inspectNodeUnit, planStart } from './start-plan.js';
import { decideStart } from './start-verdict.js';
import type { UnitTable } from './unit-table.js';

export type Jobs = ReadonlyMap<string, Job>;

export type NodeOptions = {
  readonly root: string;
  /** The directory that holds the units' log files. */
  readonly logFolder: string;
  readonly mapping: ProcessMapping;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly processes?: Processes;
};

type Dependencies = {
  readonly node: NodeOptions;
  readonly units: UnitTable;
  readonly queue: JobQueue;
  readonly start: (name: string) => Promise<JobResult>;
  readonly stop: (name: string) => Promise<void>;
  /** Called when a unit's summary state changes. */
  readonly onState: (name: string, state: UnitState['state'], relations: Relations) => void;
};

export class StartTransaction {
  readonly #dependencies: Dependencies;
  #jobs: Jobs = new Map();

  constructor(dependencies: Dependencies) {
    this.#dependencies = dependencies;
  }

  /**
   * Queues start jobs for the units and their dependencies, and returns the jobs. Units that are
   * already up get none. The units in `sequential` start one at a time.
   */
  queue(names: readonly string[], sequential: readonly string[] = []): Jobs {
    const { node, queue, units } = this.#dependencies;
    const plan = planStart(names, node);
    const extraAfter = sequenceAsAfter(sequential, plan);
    const requests = [...plan].flatMap(([name, { After, Before }]): JobRequest[] => {
      if (units.isUp(name) && !queue.has(name)) return [];
      const order = { After: [...After, ...(extraAfter.get(name) ?? [])], Before };
      return [{ name, order, run: (isCanceled) => this.#run(name, isCanceled) }];
    });
    this.#jobs = queue.add(requests);
    return this.#jobs;
  }

  async #run(name: string, isCanceled: () => boolean): Promise<JobResult> {
    const { node, units } = this.#dependencies;
    const inspection = inspectNodeUnit(node, name);
    units.recordInspection(name, inspection.warnings ?? []);
    const verdict = decideStart(node, name, inspection, {
      resultOf: (other) => this.#jobs.get(other)?.result,
      isActive: (other) => units.isUp(other) || inspectNodeUnit(node, other).kind === 'placeholder',
    });
    if (verdict.kind === 'already-active') return 'done';
    if (verdict.kind === 'skipped') return this.#skip(name, verdict.reason);
    if (verdict.kind === 'failed') {
      return units.reject(name, 'failed', verdict.reason, verdict.result);
    }
    return this.#start(name, verdict.startable, verdict.relations, isCanceled);
  }

  async #start(
    name: string,
    startable: StartableUnit,
    relations: Relations,
    isCanceled: () => boolean,
  ): Promise<JobResult> {
    const { node, units, stop, onState } = this.#dependencies;
    for (const [other, entry] of units.started) {
      const isConflict =
        relations.Conflicts.includes(other) || entry.relations.Conflicts.includes(name);
      if (!isConflict || other === name || !units.isUp(other)) continue;
      node.logger.info('stopped unit', { unit: other, conflictsWith: name });
      await stop(other);
    }
    // Wait for the previous run of the unit to finish stopping.
    await units.started.get(name)?.running.stop();
    if (isCanceled()) return 'canceled';
    const { inside } = node.mapping;
    const lines = startable.kind === 'service' ? allExecLines(startable.service) : [];
    const skipReason = lines.length > 0 ? await inside?.refusal(lines, name) : undefined;
    if (skipReason !== undefined) return this.#skip(name, skipReason);
    if (isCanceled()) return 'canceled';
    const onChange = (isSummaryChanged: boolean): void => {
      if (units.started.get(name)?.running !== running) return;
      units.notify(name);
      if (isSummaryChanged) onState(name, running.state.summary, relations);
    };
    const running =
      startable.kind === 'service'
        ? this.#createService(name, startable.service, onChange)
        : this.#createPassive(name, startable.file, onChange);
    units.started.set(name, { running, relations });
    return running.start();
  }

  #createPassive(name: string, file: PassiveUnitFile, onChange: OnServiceChange): RunningUnit {
    const { node, units, start } = this.#dependencies;
    const { root, logFolder: logDir, clock, mapping } = node;
    const { machineId } = mapping.specifiers;
    const journal = unitJournal(join(logDir, `${name}.log`), clock);
    const { bootedAt } = units.activity;
    const context = { name, root, clock, bootedAt, machineId, address: mapping.address };
    const triggered = triggeredUnit(file.triggers ?? '', units, start);
    const createWatcher = (state: ServiceState): Watcher =>
      file.createWatcher({ ...context, state, triggered });
    return new PassiveUnit({
      name,
      triggers: file.triggers,
      createWatcher,
      clock,
      journal,
      onChange,
    });
  }

  #createService(name: string, service: Service, onChange: OnServiceChange): RunningUnit {
    const { units } = this.#dependencies;
    const { root, logFolder: logDir, mapping, clock, logger } = this.#dependencies.node;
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
      processes: this.#dependencies.node.processes ?? machineProcesses,
      startLimit: units.startLimitOf(name),
      clock,
      logger,
      journal: unitJournal(logFile, clock),
      note: builder.ignoresUser ? `runs as this user, not as ${service.user}` : undefined,
      onChange,
    });
  }

  #skip(name: string, reason: string): 'skipped' {
    this.#dependencies.node.logger.info('skipped unit', { unit: name, reason });
    return this.#dependencies.units.reject(name, 'skipped', reason, 'skipped');
  }
}

function triggeredUnit(
  name: string,
  units: UnitTable,
  start: (name: string) => Promise<JobResult>,
): TriggeredUnit {
  return {
    name,
    get activity() {
      return units.activity.get(name);
    },
    async start() {
      const { count } = units.activity.get(name);
      const result = await start(name).catch(errorMessage);
      const { isUp, count: newCount } = units.activity.get(name);
      if (isUp || newCount > count || result === 'canceled') return undefined;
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
