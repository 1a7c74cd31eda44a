// A node that runs as host processes. A directory serves as its root file system, its cloud-config
// is applied there, and a supervisor runs its units.
import { basename, dirname, join } from 'node:path';
import { createDialMap, errorMessage, observed } from '@corral/kit';
import type { CallServer, Observation } from '@corral/kit';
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
import {
  notPausableError,
  startFailedError,
  unitFailedError,
} from '../../model/status/boot-errors.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';
import { clientProxyAddress } from '../../model/plan/client-proxy-addresses.js';
import type { MountRule, NodePlan, NodeSettings } from '../../model/plan/cluster-plan.js';
import { cleanStop } from '../../model/runtime/runtime.js';
import type {
  InspectOptions,
  InspectorAccess,
  NodeStopResult,
  NodeInfo,
  NodeHandle,
  NodeState,
} from '../../model/runtime/runtime.js';
import { redirectVariables } from '../../model/store-settings/outside-etcd.js';
import { listHostsEntries } from '../../model/store-settings/etcd-plan.js';
import { clientProxyUrls } from '../client-proxy/proxy-plan.js';
import { StartCoordinator } from '../lifecycle/start-coordinator.js';
import { HostMachine } from '../machine/host-machine.js';
import { requirePorts } from '../host/preflight.js';
import { writeAccounts, replaceInRoot } from './system-files.js';
import { configureNode, writeSettings } from './configure.js';
import { hostInspectorAccess } from '../host/inspector-access.js';
import { newBootId } from './sandbox/devices.js';
import { runtimeDir } from './sandbox/mount-points.js';
import type { ProcessNodeOptions } from './node-options.js';
import { createChrootMapping, sandboxPath } from './sandbox/chroot-mapping.js';
import { NodeSandbox } from './sandbox/node-sandbox.js';
import { writeHosts } from './sandbox/node-root.js';
import { UnitProcesses } from './sandbox/unit-processes.js';
import { StoreReachability } from './links/store-reachability.js';
import {
  nodeDevDir,
  isBuiltinProgram,
  isBuiltinServer,
  mapAddresses,
  mapEnvironment,
  mapFlags,
  builtinEnvironment,
  resolveExecutable,
  advertiseClientProxy,
  withDefaultFlags,
} from './environment/mapping.js';
import {
  caCertPath,
  nodeMarkerVariable,
  nodeEnvironment,
  controlSocketPath,
} from './environment/node-environment.js';
import { currentUrls, withObservedStore } from '../../model/store-settings/observed-store.js';
import type { StoreProcess } from '../../model/store-settings/observed-store.js';
import { StoreObserver, readStoreProcess } from './store-observer.js';
import { requireMounts } from '../../model/mounts/check-mounts.js';
import { selectRules } from '../../model/plan/node-rules.js';
import { ProcessUnitFaults } from './unit-faults.js';
import { requireMountNamespaces } from './host-mounts.js';
import { findHostEtcdRefusal, requireNoHostEtcd } from '../host/host-etcd-units.js';
import { findHostEtcd, findReplacedComponent } from '../../model/plan/replacements.js';
import { bypassesRelays } from './links/relay-bypass.js';

export class ProcessNode implements NodeHandle {
  readonly cluster: string;
  readonly devDir: string;
  readonly inspectorAccess: InspectorAccess;
  readonly machine: HostMachine;
  readonly unitFaults: ProcessUnitFaults;
  plan: NodePlan;
  readonly #root: string;
  #options: ProcessNodeOptions;
  #state: NodeState = 'stopped';
  #bootFingerprint = '';
  #storeBuildId: string | undefined;
  /** The last result of `bypassesLinks`, which stands while the program cannot be observed. */
  #bypassesLinks = false;
  /** The boot ID, in the format of systemd's %b specifier. */
  #bootId = '';
  readonly #starts = new StartCoordinator(this);
  /** Each promise resolves once the relays to a service have been opened or closed to match its latest state. */
  readonly #linkUpdates = { store: Promise.resolve(), fleet: Promise.resolve() };
  /** Resolves once the runtime has applied the latest change of `plan`. */
  #planUpdate: Promise<void> = Promise.resolve();
  #pendingShutdown: Promise<NodeStopResult> | undefined;
  /** The parts of the cloud-config that could not be applied, and warnings about ignored development code. */
  #configFailures: readonly string[] = [];
  readonly #sandbox: NodeSandbox;
  /** Created at the first start, once the node's environment is known. */
  #supervisor: Supervisor | undefined;
  #controlServer: Promise<CallServer | undefined> | undefined;

  constructor(options: ProcessNodeOptions) {
    this.#options = options;
    this.cluster = options.plan.name;
    this.plan = options.node;
    this.#root = options.root;
    this.devDir = nodeDevDir(options.root);
    this.inspectorAccess = hostInspectorAccess(options.node.address);
    this.#sandbox = this.#createSandbox();
    this.unitFaults = new ProcessUnitFaults({
      clock: options.clock,
      getSupervisor: () => this.#supervisor,
      isNodePaused: () => this.#state === 'paused',
    });
    this.machine = new HostMachine({
      ...options,
      getState: () => this.#state,
      getStorePid: () => this.#supervisor?.pidOf(storeUnit),
      readStoreArgs: () => this.#readStoreArgs(),
    });
  }

  get clientUrls(): readonly string[] {
    return currentUrls(this.plan).client;
  }

  get peerUrls(): readonly string[] {
    return currentUrls(this.plan).peer;
  }

  get doorUrls(): readonly string[] {
    return clientProxyUrls(this.#options.plan, this.plan);
  }

  async start(): Promise<void> {
    if (this.#state === 'paused') {
      this.#resume(this.unitFaults.paused);
      return;
    }
    await this.#starts.join(async (throwIfCanceled) => {
      await this.#pendingShutdown;
      throwIfCanceled();
      if (this.#state !== 'running') await this.#boot(throwIfCanceled);
    });
  }

  async #boot(throwIfCanceled: () => void): Promise<void> {
    requireMounts(this.#options.plan, [this.plan]);
    await requireMountNamespaces(this.#mounts);
    // Check the ports first, so that the error can name the process that holds one. A unit that
    // fails to listen would only report the port.
    await requirePorts(this.plan);
    requireNoHostEtcd(this.#options.plan, [this.plan]);
    throwIfCanceled();
    this.machine.install();
    this.#state = 'running';
    this.#bootFingerprint = this.#options.programsFingerprint();
    this.#bootId = newBootId(this.#root);
    this.#supervisor ??= this.#createSupervisor();
    this.#controlServer ??= this.#openControl(this.#supervisor);
    await this.#controlServer;
    writeAccounts(this.#root);
    const { commands, failures } = await configureNode(this.#options, this.#supervisor);
    this.#configFailures = failures;
    throwIfCanceled();
    await this.#supervisor.boot(commands, { urgent: storeUnit });
    await Promise.all(Object.values(this.#linkUpdates));
    throwIfCanceled();
    // Fail the boot if the store unit did not start. Otherwise Restart=always would retry it forever.
    const store = this.#findUnit(storeUnit);
    const state = store?.state ?? 'inactive';
    if (state === 'active' || state === 'inactive') return;
    throw await startFailedError(this, store?.reason ?? state);
  }

  stop(): Promise<NodeStopResult> {
    this.#starts.cancel('stopped');
    return this.#shutDown();
  }

  async stopStoreClients(): Promise<NodeStopResult> {
    this.#starts.cancel('stopped');
    this.#resume();
    if (this.#state !== 'running') return cleanStop;
    const killedUnits = (await this.#supervisor?.stopAllExcept(storeUnit)) ?? [];
    return { killedUnits, isKilled: (await this.inspect()).state === 'killed' };
  }

  listStoppingUnits(): Promise<readonly string[]> {
    return Promise.resolve(this.#supervisor?.stopping ?? []);
  }

  reboot(onStopped?: (result: NodeStopResult) => void): Promise<void> {
    return this.#starts.replace(async (throwIfCanceled) => {
      const stopResult = await this.#shutDown();
      onStopped?.(stopResult);
      throwIfCanceled();
      await this.#boot(throwIfCanceled);
    });
  }

  /** Shuts the node down. Concurrent callers wait for the same shutdown. */
  #shutDown(): Promise<NodeStopResult> {
    this.#resume();
    // A running node stays `running` until its last process has exited.
    if (this.#state !== 'running') this.#state = 'stopped';
    this.#pendingShutdown ??= this.#stopAll().finally(() => {
      this.#pendingShutdown = undefined;
    });
    return this.#pendingShutdown;
  }

  async #stopAll(): Promise<NodeStopResult> {
    // Stop the units before closing the control socket, because they may call systemctl while stopping.
    const killedUnits = (await this.#supervisor?.stopAll()) ?? [];
    await this.#closeControl();
    await this.#sandbox.destroy();
    const isKilled = this.#state === 'killed';
    if (!isKilled) this.#state = 'stopped';
    return { killedUnits, isKilled };
  }

  async kill(): Promise<void> {
    this.#starts.cancel('killed');
    this.#state = 'killed';
    await this.machine.killStore(() =>
      Promise.all([this.#closeControl(), this.#supervisor?.killAll(), this.#sandbox.destroy()]),
    );
  }

  pause(): Promise<void> {
    if (this.#state !== 'running' || this.#pendingShutdown !== undefined) {
      return Promise.reject(
        notPausableError(this, this.#pendingShutdown === undefined ? this.#state : 'stopped'),
      );
    }
    this.#state = 'paused';
    this.#supervisor?.signalAll('SIGSTOP');
    return Promise.resolve();
  }

  async restartUnit(unit: string, mode: 'stop' | 'kill' = 'stop'): Promise<void> {
    const supervisor = this.#supervisor;
    if (this.#state !== 'running' || supervisor === undefined) {
      throw await unitFailedError(this, unit, `cannot be restarted: the node is ${this.#state}`);
    }
    if (this.#findUnit(unit) === undefined)
      throw await unitFailedError(this, unit, 'does not exist');
    supervisor.resetFailed(unit);
    if (mode === 'kill') await supervisor.kill(unit);
    const result = await supervisor.restart(unit);
    if (result === 'done') return;
    const reason = this.#findUnit(unit)?.reason ?? result;
    throw await unitFailedError(this, unit, `failed to start (${reason})`);
  }

  async bypassesLinks(): Promise<boolean> {
    const { plan, nodes, clock } = this.#options;
    const pid = this.#supervisor?.pidOf(storeUnit);
    const [clientUrl] = this.clientUrls;
    if (pid === undefined || clientUrl === undefined || this.#state !== 'running')
      return this.#bypassesLinks;
    const isThirdParty =
      findReplacedComponent(plan, this.plan) === 'proxy' || (await this.machine.runsOtherProgram());
    const dialMap = createDialMap(`${plan.number}.${this.plan.number}`);
    const options = { pid, clientUrl, nodes: nodes(), dialMap, clock };
    this.#bypassesLinks = isThirdParty && ((await bypassesRelays(options)) ?? this.#bypassesLinks);
    return this.#bypassesLinks;
  }

  runsInstalledCode(cache: { fingerprint?: string } = {}): boolean {
    return this.#bootFingerprint === (cache.fingerprint ??= this.#options.programsFingerprint());
  }

  async applySettings(settings: NodeSettings): Promise<void> {
    this.plan = { ...this.plan, ...settings };
    this.#options = { ...this.#options, node: { ...this.#options.node, ...settings } };
    if (this.#state !== 'running') return;
    writeSettings(this.#options);
    await this.#supervisor?.daemonReload();
  }

  replaceFile(path: string, text: string): Promise<void> {
    replaceInRoot(this.#root, path, text);
    return Promise.resolve();
  }

  inspect(options?: InspectOptions): Promise<NodeInfo> {
    return Promise.resolve({
      state: this.#state,
      pid: this.#supervisor?.pidOf(options?.pidOf ?? storeUnit) ?? null,
      container: null,
      root: this.#root,
      units: this.#supervisor?.units() ?? [],
      warnings: this.#configFailures,
      code: this.#storeBuildId,
    });
  }

  listReplacedMounts(): Promise<Observation<readonly MountRule[]>> {
    return Promise.resolve(observed(this.#mounts.filter((mount) => this.#sandbox.isStale(mount))));
  }

  lastLogLines(count: number, unit = storeUnit): Promise<readonly string[]> {
    const path = join(this.#options.logDir, `${unit}.log`);
    return Promise.resolve(lastLines(path, count, { accepts: (line) => !isSupervisorLine(line) }));
  }

  #createSupervisor(): Supervisor {
    const { plan, node, programs, nodeBinary, clock, logger, logDir } = this.#options;
    const { storeBuildId } = this.#options;
    const root = this.#root;
    const location = { address: node.address, root, proxyAddress: this.#advertisedProxyAddress };
    const baseEnvironment = this.#baseEnvironment();
    const bootId = (): string => this.#bootId;
    const reachability = new StoreReachability({
      getUrls: () => [...this.clientUrls, ...this.peerUrls],
      clock,
      onChange: (isReachable) => this.#options.onServing('store', isReachable),
    });
    const observer = new StoreObserver({
      getPid: () => this.#supervisor?.pidOf(storeUnit),
      onObserved: (store) => this.#recordStore(store),
      clock,
    });
    return new Supervisor({
      root,
      logFolder: logDir,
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
        mounts: this.#mounts,
        mapEnvironment: (environment, cwd) =>
          advertiseClientProxy(
            {
              ...mapEnvironment(environment, location, cwd),
              ...this.#selectPlannedVariables(environment),
            },
            location,
          ),
        passOn: (environment, path) =>
          isBuiltinProgram(path, root, programs)
            ? builtinEnvironment(environment, { ...baseEnvironment, ...node.environment })
            : { ...environment },
        mapWords: (args, cwd, { path, environment }) => {
          const isBuiltin = isBuiltinServer(path, root, programs, args);
          const fullArgs = isBuiltin ? withDefaultFlags(args, path, environment) : args;
          return mapFlags(fullArgs, location, cwd);
        },
        resolveExecutable: (path) => {
          const isStore = basename(path) === 'etcd2' && plan.etcd === undefined;
          const nodeOptions = isStore ? this.machine.storeOptions : [];
          return resolveExecutable(path, root, programs, nodeBinary, nodeOptions);
        },
        isOwnServer: (path) => isBuiltinServer(path, root, programs),
        inside: this.#createChrootMapping(),
      },
      processes: new UnitProcesses(this.#sandbox, this.#markerEnvironment),
      onChange: (unit, state) => {
        // Record the build ID before the process starts. Reading it later could be wrong, because a
        // rebuild may replace the program on disk.
        const isStoreStarting = unit === storeUnit && state === 'activating';
        if (isStoreStarting && plan.etcd === undefined) this.#storeBuildId = storeBuildId();
        if (unit === storeUnit) {
          observer.update(state);
          const updates = [this.#planUpdate, reachability.update(state)];
          this.#linkUpdates.store = Promise.all(updates).then(() => undefined);
        }
        if (unit === 'fleet.service') {
          this.#linkUpdates.fleet = this.#options.onServing('fleet', state === 'active');
        }
      },
    });
  }

  #readStoreArgs(): readonly string[] | undefined {
    const pid = this.#supervisor?.pidOf(storeUnit);
    const isActive = pid !== undefined && this.#findUnit(storeUnit)?.state === 'active';
    return readStoreProcess(pid)?.args ?? (isActive ? [] : undefined);
  }

  #recordStore(store: StoreProcess): void {
    this.machine.recordStore(store.args);
    // Corral's etcd runs on the host, so its settings contain host paths. Translate them back to paths on the
    // node.
    const toNodePath = (path: string): string =>
      path.startsWith(`${this.#root}/`) ? path.slice(this.#root.length) : path;
    const observed = withObservedStore(this.plan, store, { hasOwnLoopback: false, toNodePath });
    if (observed === this.plan) return;
    this.plan = observed;
    this.#planUpdate = this.#options.onStoreChange(observed);
  }

  /**
   * Returns the variables in `environment` that still have the value from the node's plan. Such values
   * already refer to the host, so they must not be translated like the node's other addresses and paths.
   */
  #selectPlannedVariables(environment: Readonly<Record<string, string>>): Record<string, string> {
    const planned = Object.entries(this.plan.environment);
    return Object.fromEntries(planned.filter(([name, value]) => environment[name] === value));
  }

  /**
   * Updates this node's /etc/hosts for `nodes`. Call this before a new node is created, because a program
   * that fails to resolve the new node's name waits a while before retrying.
   */
  writeHosts(nodes: readonly NodePlan[]): void {
    const { plan, node } = this.#options;
    if (this.#state === 'running' || this.#state === 'paused')
      writeHosts(this.#root, listHostsEntries(plan, node.name, nodes));
  }

  /**
   * Serves systemctl and journalctl. If the socket cannot be opened, the node still runs, but its
   * programs cannot manage units.
   */
  async #openControl({ manager }: Supervisor): Promise<CallServer | undefined> {
    const control = {
      units: manager,
      files: openUnitFiles(this.#root),
      logs: openUnitLogs(this.#options.logDir),
      power: {
        reboot: () => this.#schedulePowerAction('reboots', () => this.reboot()),
        turnOff: () => this.#schedulePowerAction('powers off', () => this.stop()),
      },
    };
    const path = controlSocketPath(this.#root);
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

  /** Defers a reboot or power-off, so that the program that requested it gets a response before it is stopped. */
  #schedulePowerAction(description: string, action: () => Promise<unknown>): Promise<void> {
    const { node, clock, logger, onShutdown } = this.#options;
    onShutdown();
    logger.info(`the node ${description} at the request of one of its processes`, {
      node: node.name,
    });
    clock.setTimer(0, () => {
      action().catch((error: unknown) => {
        logger.warn(errorMessage(error), { node: node.name });
      });
    });
    return Promise.resolve();
  }

  async #closeControl(): Promise<void> {
    const control = this.#controlServer;
    this.#controlServer = undefined;
    await (await control)?.close();
  }

  #createChrootMapping(): ChrootMapping {
    const { node, programs, hostPath, clusterDir } = this.#options;
    return createChrootMapping({
      root: this.#root,
      programs,
      sandbox: this.#sandbox,
      findRefusal: (unit, lines) => findHostEtcdRefusal(this.#options.plan, unit, lines),
      substitutions: {
        PATH: { from: hostPath, to: sandboxPath },
        SSL_CERT_FILE: { from: caCertPath(clusterDir), to: `${runtimeDir}/ca.pem` },
        [controlSocketEnvVar]: {
          from: controlSocketPath(this.#root),
          to: defaultControlSocketPath,
        },
      },
      mapUrls: (environment) =>
        advertiseClientProxy(
          {
            ...mapAddresses(environment, node.address),
            ...this.#selectPlannedVariables(environment),
          },
          { address: node.address, proxyAddress: this.#advertisedProxyAddress },
        ),
    });
  }

  /** The client proxy address that a member on this node advertises. A worker needs it once it is promoted. */
  get #advertisedProxyAddress(): string {
    return clientProxyAddress(this.#options.plan, this.plan);
  }

  #createSandbox(): NodeSandbox {
    const { plan, node, nodes, namespaceSupport, overlays, clusterDir, programs, nodeBinary } =
      this.#options;
    return new NodeSandbox({
      namespaceSupport,
      overlays,
      environment: this.#markerEnvironment,
      plan: () => ({
        nodeDir: dirname(this.#root),
        hostname: node.hostname,
        address: node.address,
        hosts: listHostsEntries(plan, node.name, nodes()),
        etcd: findHostEtcd(plan)?.file,
        programs,
        nodeBinary,
        caCertFile: caCertPath(clusterDir),
        hostMounts: this.#mounts,
      }),
    });
  }

  get #mounts(): readonly MountRule[] {
    return selectRules(this.#options.plan.mount, this.plan);
  }

  get #markerEnvironment(): Record<string, string> {
    const { clusterDir, node } = this.#options;
    return { [nodeMarkerVariable]: `${clusterDir}#${node.name}` };
  }

  #resume(pausedUnits: readonly string[] = []): void {
    this.#supervisor?.signalAll('SIGCONT', pausedUnits);
    if (this.#state === 'paused') this.#state = 'running';
  }

  #findUnit(name: string): UnitState | undefined {
    return this.#supervisor?.units().find((unit) => unit.name === name);
  }

  #baseEnvironment(): Record<string, string> {
    const { node, nodes, clusterDir, hostPath, discoveryProxy } = this.#options;
    const plan = { ...this.#options.plan, nodes: nodes() };
    return {
      PATH: hostPath,
      HOME: '/root',
      ...this.#markerEnvironment,
      ETCD_DISCOVERY_PROXY: discoveryProxy(),
      [controlSocketEnvVar]: controlSocketPath(this.#root),
      ...nodeEnvironment({ plan, node, clusterDir }),
      ...redirectVariables(plan, node),
    };
  }
}
