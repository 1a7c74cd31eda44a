// A node that runs as host processes. A directory serves as its root file system, its cloud-config
// is applied there, and a supervisor runs its units.
import { dirname, join } from 'node:path';
import { errorMessage } from '@corral/kit';
import type { CallServer } from '@corral/kit';
import {
  Supervisor,
  defaultControlSocketPath,
  controlSocketEnvVar,
  openUnitFiles,
  isSupervisorLine,
  openUnitLogs,
  serveControl,
} from '@corral/units';
import type { ChrootMapping, UnitState } from '@corral/units';
import { lastLines } from '../../model/logs/last-lines.js';
import { notPausable, startFailure, unitFailure } from '../../model/status/boot-failure.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';
import { doorAddress } from '../../model/plan/doors.js';
import { nodeUrls } from '../../model/store-settings/store-urls.js';
import type { NodePlan } from '../../model/plan/cluster-plan.js';
import type {
  InspectOptions,
  NodeEnd,
  NodeFacts,
  NodeHandle,
  NodeState,
} from '../../model/runtime/runtime.js';
import { hostsOf } from '../../model/store-settings/etcd-plan.js';
import { doorUrls } from '../doors/plan-door.js';
import { Starts } from '../handle/starts.js';
import { requirePorts } from '../machine/preflight.js';
import { writeAccounts, replaceBelow } from './shipped-system.js';
import { configureNode } from './configure.js';
import { newBootId } from './inside/devices.js';
import { ownPlace } from './inside/places.js';
import type { ProcessNodeOptions } from './node-options.js';
import { insideMapping, nodePath } from './inside/inside-mapping.js';
import { NodeHolder } from './inside/node-holder.js';
import { writeHosts } from './inside/node-root.js';
import { UnitProcesses } from './inside/unit-processes.js';
import { StoreReach } from './links/store-reach.js';
import {
  devFolderOf,
  isOwn,
  isServer,
  mapAddresses,
  mapEnvironment,
  mapFlags,
  ownEnvironment,
  resolveExecutable,
  tellDoor,
  withDefaults,
} from './environment/mapping.js';
import {
  authorityFileOf,
  markVariable,
  nodeEnvironment,
  controlSocketOf,
} from './environment/node-environment.js';

export class ProcessNode implements NodeHandle {
  readonly cluster: string;
  readonly plan: NodePlan;
  readonly clientUrls: readonly string[];
  readonly peerUrls: readonly string[];
  readonly doorUrls: readonly string[];
  readonly devFolder: string;
  readonly #root: string;
  readonly #options: ProcessNodeOptions;
  #state: NodeState = 'stopped';
  /** The fingerprint of the installed programs when the node booted. */
  #programs = '';
  /** The build that the store was last started with. */
  #code: string | undefined;
  /** The boot ID, in the format of systemd's %b specifier. */
  #bootId = '';
  readonly #starts = new Starts(this);
  /** Resolves once the links to this node reflect the last state change of its services. */
  #opening: Promise<void> = Promise.resolve();
  #ending: Promise<NodeEnd> | undefined;
  /** The parts of the cloud-config that could not be applied. */
  #failures: readonly string[] = [];
  readonly #holder: NodeHolder;
  /** Created at the first start, once the node's environment is known. */
  #supervisor: Supervisor | undefined;
  #control: Promise<CallServer | undefined> | undefined;

  constructor(options: ProcessNodeOptions) {
    this.#options = options;
    this.cluster = options.plan.name;
    this.plan = options.node;
    this.#root = options.root;
    this.devFolder = devFolderOf(options.root);
    const urls = nodeUrls(options.node);
    this.clientUrls = urls.client;
    this.peerUrls = urls.peer;
    this.doorUrls = doorUrls(options.plan, options.node);
    this.#holder = this.#createHolder();
  }

  async start(): Promise<void> {
    if (this.#state === 'paused') {
      this.#goOn();
      return;
    }
    await this.#starts.join(async (checkWanted) => {
      await this.#ending;
      checkWanted();
      if (this.#state !== 'running') await this.#boot(checkWanted);
    });
  }

  async #boot(checkWanted: () => void): Promise<void> {
    // Check the ports first, because a unit that fails to listen cannot say which process has the port.
    await requirePorts(this.plan);
    checkWanted();
    this.#state = 'running';
    this.#programs = this.#options.stateOfPrograms();
    this.#bootId = newBootId(this.#root);
    this.#supervisor ??= this.#createSupervisor();
    this.#control ??= this.#openControl(this.#supervisor);
    await this.#control;
    writeAccounts(this.#root);
    const { commands, failures } = await configureNode(this.#options, this.#supervisor);
    this.#failures = failures;
    checkWanted();
    await this.#supervisor.boot(commands, { urgent: storeUnit });
    await this.#opening;
    checkWanted();
    // Report a store that did not start now, because Restart=always would retry forever.
    const store = this.#unit(storeUnit);
    const state = store?.state ?? 'inactive';
    if (state === 'active' || state === 'inactive') return;
    throw await startFailure(this, store?.reason ?? state);
  }

  stop(): Promise<NodeEnd> {
    this.#starts.end('stopped');
    return this.#end();
  }

  stopping(): Promise<readonly string[]> {
    return Promise.resolve(this.#supervisor?.stopping ?? []);
  }

  reboot(onEnd?: (end: NodeEnd) => void): Promise<void> {
    return this.#starts.replace(async (checkWanted) => {
      const end = await this.#end();
      onEnd?.(end);
      checkWanted();
      await this.#boot(checkWanted);
    });
  }

  /** Stops the node gracefully. Concurrent callers wait for the same shutdown. */
  #end(): Promise<NodeEnd> {
    this.#goOn();
    // A running node stays 'running' until its last process has exited.
    if (this.#state !== 'running') this.#state = 'stopped';
    this.#ending ??= this.#endAll().finally(() => {
      this.#ending = undefined;
    });
    return this.#ending;
  }

  async #endAll(): Promise<NodeEnd> {
    // Stop the units before closing the control socket, because they may call systemctl while stopping.
    const killedUnits = (await this.#supervisor?.stopAll()) ?? [];
    await this.#closeControl();
    await this.#holder.end();
    const isKilled = this.#state === 'killed';
    if (!isKilled) this.#state = 'stopped';
    return { killedUnits, isKilled };
  }

  async kill(): Promise<void> {
    this.#starts.end('killed');
    this.#state = 'killed';
    await Promise.all([this.#closeControl(), this.#supervisor?.killAll(), this.#holder.end()]);
  }

  pause(): Promise<void> {
    if (this.#state !== 'running' || this.#ending !== undefined) {
      return Promise.reject(
        notPausable(this, this.#ending === undefined ? this.#state : 'stopped'),
      );
    }
    this.#state = 'paused';
    this.#supervisor?.signalAll('SIGSTOP');
    return Promise.resolve();
  }

  async restartUnit(unit: string, end: 'stop' | 'kill' = 'stop'): Promise<void> {
    const supervisor = this.#supervisor;
    if (this.#state !== 'running' || supervisor === undefined) {
      throw await unitFailure(this, unit, `cannot be restarted: the node is ${this.#state}`);
    }
    if (this.#unit(unit) === undefined) throw await unitFailure(this, unit, 'does not exist');
    supervisor.resetFailed(unit);
    if (end === 'kill') await supervisor.kill(unit);
    const result = await supervisor.restart(unit);
    if (result === 'done') return;
    const why = this.#unit(unit)?.reason ?? result;
    throw await unitFailure(this, unit, `failed to start (${why})`);
  }

  hasInstalled(): boolean {
    return this.#programs === this.#options.stateOfPrograms();
  }

  replaceFile(path: string, text: string): Promise<void> {
    replaceBelow(this.#root, path, text);
    return Promise.resolve();
  }

  inspect(options?: InspectOptions): Promise<NodeFacts> {
    return Promise.resolve({
      state: this.#state,
      pid: this.#supervisor?.pidOf(options?.pidOf ?? storeUnit) ?? null,
      container: null,
      root: this.#root,
      units: this.#supervisor?.units() ?? [],
      warnings: this.#failures,
      code: this.#code,
    });
  }

  lastLogLines(count: number, unit = storeUnit): Promise<readonly string[]> {
    const path = join(this.#options.logFolder, `${unit}.log`);
    return Promise.resolve(lastLines(path, count, { fits: (line) => !isSupervisorLine(line) }));
  }

  #createSupervisor(): Supervisor {
    const { plan, node, programs, nodeBinary, clock, logger, logFolder } = this.#options;
    const { codeOfStore } = this.#options;
    const root = this.#root;
    const place = { address: node.address, root, door: this.#toldDoor };
    const baseEnvironment = this.#baseEnvironment();
    const bootId = (): string => this.#bootId;
    const reach = new StoreReach({
      urls: [...this.clientUrls, ...this.peerUrls],
      clock,
      tell: (isReached) => this.#options.onServing('store', isReached),
    });
    return new Supervisor({
      root,
      logFolder,
      clock,
      logger: logger.child({ node: node.name }),
      mapping: {
        address: node.address,
        specifiers: {
          hostname: node.hostname,
          machineId: node.machineId,
          get bootId() {
            return bootId();
          },
        },
        baseEnvironment,
        mapEnvironment: (environment, folder) =>
          tellDoor({ ...mapEnvironment(environment, place, folder), ...node.environment }, place),
        passOn: (environment, path) =>
          isOwn(path, root, programs)
            ? ownEnvironment(environment, { ...baseEnvironment, ...node.environment })
            : { ...environment },
        mapWords: (words, folder, { path, environment }) => {
          const isOurs = isServer(path, root, programs, words);
          const all = isOurs ? withDefaults(words, path, environment) : words;
          return mapFlags(all, place, folder);
        },
        resolveExecutable: (path) => resolveExecutable(path, root, programs, nodeBinary),
        isOwnServer: (path) => isServer(path, root, programs),
        inside: this.#insideMapping(),
      },
      processes: new UnitProcesses(this.#holder, this.#mark),
      onChange: (unit, state) => {
        // Record the build before the process starts, because a rebuild may replace the program
        // while it runs.
        const starts = unit === storeUnit && state === 'activating';
        if (starts && plan.etcd === undefined) this.#code = codeOfStore();
        if (unit === storeUnit) this.#opening = reach.follow(state);
        if (unit === 'fleet.service') {
          this.#opening = this.#options.onServing('fleet', state === 'active');
        }
      },
    });
  }

  /**
   * Updates /etc/hosts. A new node is listed before it exists, because a program whose lookup fails
   * does not retry at once.
   */
  writeHosts(nodes: readonly NodePlan[]): void {
    const { plan, node } = this.#options;
    if (this.#state === 'running') writeHosts(this.#root, hostsOf(plan, node.name, nodes));
  }

  /**
   * Opens the control socket for systemctl and journalctl. If that fails, the node still runs, but
   * its programs cannot manage units.
   */
  async #openControl({ manager }: Supervisor): Promise<CallServer | undefined> {
    const control = {
      units: manager,
      files: openUnitFiles(this.#root),
      logs: openUnitLogs(this.#options.logFolder),
      power: {
        reboot: () => this.#begin('reboots', () => this.reboot()),
        turnOff: () => this.#begin('powers off', () => this.stop()),
      },
    };
    const path = controlSocketOf(this.#root);
    try {
      return await serveControl(control, path);
    } catch (error) {
      const { node, logger } = this.#options;
      const reason = errorMessage(error);
      const message = `systemctl and journalctl do not work on this node: no socket at ${path}`;
      logger.warn(message, { node: node.name, reason });
      return undefined;
    }
  }

  /**
   * Handles a reboot or poweroff request from one of the node's programs. The action is deferred,
   * so that the program gets its response before it is stopped.
   */
  #begin(what: string, act: () => Promise<unknown>): Promise<void> {
    const { node, clock, logger, onOrder } = this.#options;
    onOrder();
    logger.info(`the node ${what} at the request of one of its processes`, { node: node.name });
    clock.setTimer(0, () => {
      act().catch((error: unknown) => {
        logger.warn(errorMessage(error), { node: node.name });
      });
    });
    return Promise.resolve();
  }

  async #closeControl(): Promise<void> {
    const control = this.#control;
    this.#control = undefined;
    await (await control)?.close();
  }

  #insideMapping(): ChrootMapping {
    const { node, programs, machinePath, clusterFolder } = this.#options;
    return insideMapping({
      root: this.#root,
      programs,
      holder: this.#holder,
      translate: {
        PATH: { from: machinePath, to: nodePath },
        SSL_CERT_FILE: { from: authorityFileOf(clusterFolder), to: `${ownPlace}/ca.pem` },
        [controlSocketEnvVar]: { from: controlSocketOf(this.#root), to: defaultControlSocketPath },
      },
      mapUrls: (environment) =>
        tellDoor(
          { ...mapAddresses(environment, node.address), ...node.environment },
          { address: node.address, door: this.#toldDoor },
        ),
    });
  }

  /**
   * The client proxy address that a central node advertises. Workers have none, because an etcd
   * proxy returns the members' URLs.
   */
  get #toldDoor(): string | undefined {
    const { plan, node } = this.#options;
    return node.role === 'central' ? doorAddress(plan, node) : undefined;
  }

  #createHolder(): NodeHolder {
    const { plan, node, nodes, refusals, overlays, clusterFolder, programs, nodeBinary } =
      this.#options;
    return new NodeHolder({
      refusals,
      overlays,
      environment: this.#mark,
      plan: () => ({
        nodeFolder: dirname(this.#root),
        hostname: node.hostname,
        address: node.address,
        hosts: hostsOf(plan, node.name, nodes()),
        etcd: plan.etcd?.file,
        programs,
        nodeBinary,
        authorityFile: authorityFileOf(clusterFolder),
      }),
    });
  }

  get #mark(): Record<string, string> {
    const { clusterFolder, node } = this.#options;
    return { [markVariable]: `${clusterFolder}#${node.name}` };
  }

  #goOn(): void {
    this.#supervisor?.signalAll('SIGCONT');
    if (this.#state === 'paused') this.#state = 'running';
  }

  #unit(name: string): UnitState | undefined {
    return this.#supervisor?.units().find((unit) => unit.name === name);
  }

  /** Returns the environment variables that every unit of the node receives. */
  #baseEnvironment(): Record<string, string> {
    const { machinePath, discoveryProxy } = this.#options;
    return {
      PATH: machinePath,
      HOME: '/root',
      ...this.#mark,
      ETCD_DISCOVERY_PROXY: discoveryProxy(),
      [controlSocketEnvVar]: controlSocketOf(this.#root),
      ...nodeEnvironment(this.#options),
    };
  }
}
