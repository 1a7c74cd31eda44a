// A node that runs as a container with systemd as PID 1. The node's state is always read from
// Docker, so that a new Corral daemon can take over from a previous one.
import { ClusterError, observed } from '@corral/kit';
import type { Observation } from '@corral/kit';
import type Docker from 'dockerode';
import { engineStatusCode } from '@corral/images/engine';
import { shortenImageReference, processRuntimeAdvice } from '@corral/images';
import {
  viewLogsRemedy,
  startNodeRemedy,
  notPausableError,
  startFailedError,
  unitFailedError,
} from '../../model/status/boot-errors.js';
import { prefixWithFile } from '../../model/plan/cloud-config.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';
import { hasIsolatedNetwork } from '../../model/plan/cluster-plan.js';
import type {
  MountRule,
  NodePlan,
  NodeSettings,
  ClusterPlan,
} from '../../model/plan/cluster-plan.js';
import { selectRules } from '../../model/plan/node-rules.js';
import { cleanStop } from '../../model/runtime/runtime.js';
import type {
  InspectOptions,
  NodeStartOptions,
  NodeStopResult,
  NodeInfo,
  NodeHandle,
} from '../../model/runtime/runtime.js';
import { clientProxyUrls } from '../client-proxy/proxy-plan.js';
import { StartCoordinator } from '../lifecycle/start-coordinator.js';
import { attachBootReport } from './exec/boot-report.js';
import type { BootReport } from './exec/boot-report.js';
import { CommandSession, connectExec } from './exec/command-session.js';
import { execInContainer } from './exec/exec.js';
import type { ExecResult } from './exec/exec.js';
import { containerInspectorAccess } from './exec/inspector-access.js';
import { applyAddress } from './container/change-address.js';
import { changeImage, requireNodeImage, recoverImageChange } from './container/change-image.js';
import type { ContainerRef } from './container/change-image.js';
import { belongsToCluster, pinnedImageLabel, reportsBootLabel } from './engine/labels.js';
import { reloadDnsScript } from './container/dns-records.js';
import { routeScript, routeScriptPath } from './container/member-routes.js';
import { createTar } from './archive/tar.js';
import { halt } from './container/halt.js';
import { hasMissedRestart, leafCgroupWrapper, toNodeState } from './container/node-container.js';
import { NodeContainerFactory } from './container/container-factory.js';
import { findDataLoss } from './container/node-volumes.js';
import type { DockerNodeOptions } from './container/node-options.js';
import { RunningStateCache } from './container/state-cache.js';
import type { ContainerState } from './container/state-cache.js';
import { waitForForwardedPorts, waitForFreePorts } from './forwarded-ports.js';
import { NodeImages } from './images/node-images.js';
import type { ImageDelivery } from './images/node-images.js';
import { ContainerMachine } from './machine.js';
import { publishedUrls } from './published-ports.js';
import { toNodeError, removeContainer, removeVolume } from './engine/removal.js';
import {
  UnitCache,
  parseMainPid,
  parseConfigFailures,
  parseStoreProcess,
  parseUnits,
  restartScript,
  withoutStoreProcess,
} from './exec/units.js';
import { nameFlag, replaceNodeCommand } from '../../model/status/missing-nodes.js';
import { planToSpec, formatUpCommand } from '../../model/planner/up-command.js';
import { currentUrls, withObservedStore } from '../../model/store-settings/observed-store.js';
import { stopUnitsExcept } from './exec/partial-shutdown.js';
import { MountProbe } from './exec/mount-probe.js';
import { NodeDisks } from './disks/node-disks.js';
import { ContainerUnitFaults } from './unit-faults/unit-faults.js';
import { ContainerApplication } from './application.js';
import { waitAtMost } from '../../model/runtime/wait-at-most.js';

const exitTimeoutMs = 10_000;
const logTimeoutMs = 5_000;
/**
 * Up to this many nodes, a node's shell for unit queries is opened on first use. In a larger cluster it is
 * opened at the end of the boot, because the first status query would be slow if it had to open one on every
 * node.
 */
const lazySessionNodesMax = 10;

export class DockerNode implements NodeHandle {
  readonly cluster: string;
  readonly containerName: string;
  readonly devDir: string;
  readonly inspectorAccess = containerInspectorAccess(() => this.#container, [leafCgroupWrapper]);
  readonly machine: ContainerMachine;
  readonly application: ContainerApplication;
  readonly unitFaults: ContainerUnitFaults;
  readonly stateCache: RunningStateCache;
  readonly #imagesLoaded: PromiseWithResolvers<void> = Promise.withResolvers();
  readonly imagesLoaded = this.#imagesLoaded.promise;
  plan: NodePlan;
  readonly #factory: NodeContainerFactory;
  readonly #images: NodeImages;
  readonly #options: DockerNodeOptions;
  readonly #unitSession: CommandSession;
  readonly #unitCache: UnitCache;
  readonly #mountProbe: MountProbe;
  readonly #disks: NodeDisks;
  readonly #starts = new StartCoordinator(this);
  /** The pending creation, start or image change of the container. Stopping the node waits for it. */
  #containerOperation: Promise<unknown> = Promise.resolve();
  #creation: Promise<unknown> = Promise.resolve();
  /** Whether a stop was requested since the last start. The Docker daemon may not have received it yet. */
  #isStopRequested = false;

  constructor(options: DockerNodeOptions) {
    this.#options = options;
    this.#unitSession = new CommandSession({
      command: '/usr/lib/corral/units',
      connect: (args) =>
        connectExec(options.engine, this.containerName, [leafCgroupWrapper, ...args]),
      clock: options.clock,
    });
    this.#unitCache = new UnitCache(options.clock, () => this.#unitSession.run());
    this.#mountProbe = new MountProbe({
      mounts: selectRules(options.plan.mount, options.node),
      isEngineInVm: options.plan.isEngineInVm === true,
      exec: (args) => this.exec(args),
      clock: options.clock,
    });
    this.stateCache = new RunningStateCache(options.clock, () => this.#readState());
    this.cluster = options.key.name;
    this.plan = options.node;
    this.#factory = new NodeContainerFactory(options);
    this.#images = new NodeImages(options);
    this.containerName = this.#factory.name;
    this.devDir = this.#factory.mountedDirs.dev;
    const containerOptions = {
      ...options,
      getContainer: () => this.#container,
      inspect: () => this.#inspectContainer(),
    };
    const paths = selectRules(options.plan.disk, options.node).map(({ path }) => path);
    this.#disks = new NodeDisks({ ...containerOptions, paths });
    this.application = new ContainerApplication(this, paths);
    this.unitFaults = new ContainerUnitFaults(this, this.#disks);
    this.machine = new ContainerMachine({
      ...containerOptions,
      disks: this.#disks,
      getNode: () => this.plan,
      cutPower: () => this.#kill((kill) => this.#disks.cutPower(kill, startNodeRemedy(this))),
      corrupt: (request) => this.#kill((kill) => this.#disks.corrupt(request, kill)),
      prepareStart: () => this.#prepareStart(true, () => undefined),
      run: (script) => this.run(script),
    });
  }

  get isLoadingImages(): boolean {
    return this.#images.isLoading;
  }

  get clientUrls(): readonly string[] {
    return publishedUrls(this.plan);
  }

  get peerUrls(): readonly string[] {
    return currentUrls(this.plan).peer;
  }

  get doorUrls(): readonly string[] {
    return clientProxyUrls(this.#options.plan, this.plan);
  }

  start({ isHealing = false }: NodeStartOptions = {}): Promise<void> {
    this.#isStopRequested = false;
    return this.#starts.join((throwIfCanceled) => this.#startNow(throwIfCanceled, isHealing));
  }

  /**
   * Starts the node if its restart policy should have restarted it, but did not. Docker does not guarantee to
   * restart containers with the `on-failure` policy after its daemon restarts.
   */
  async recoverMissedRestart(): Promise<void> {
    const info = await this.#inspectContainer();
    if (info !== undefined && hasMissedRestart(info) && !this.#isStopRequested)
      await this.start({ isHealing: true });
  }

  stop(): Promise<NodeStopResult> {
    this.#markStopRequested();
    return this.#stopNow();
  }

  async stopStoreClients(): Promise<NodeStopResult> {
    this.#markStopRequested();
    if (!(await this.#prepareStop())) return cleanStop;
    return stopUnitsExcept(storeUnit, (args) => this.exec(args));
  }

  async listStoppingUnits(): Promise<readonly string[]> {
    const flags = ['--state=deactivating', '--plain', '--no-legend', '--no-pager'];
    const { code, stdout } = await this.exec(['systemctl', 'list-units', ...flags]);
    if (code !== 0) return [];
    return stdout.split('\n').flatMap((line) => line.split(' ', 1).filter(Boolean));
  }

  reboot(onStopped?: (result: NodeStopResult) => void): Promise<void> {
    this.#isStopRequested = false;
    return this.#starts.replace(async (throwIfCanceled) => {
      const stopResult = await this.#stopNow();
      onStopped?.(stopResult);
      throwIfCanceled();
      await this.#startNow(throwIfCanceled);
    });
  }

  kill(): Promise<void> {
    return this.#kill((kill) => this.#disks.withoutLimit(kill));
  }

  async pause(): Promise<void> {
    const { state } = await this.#readState();
    if (state !== 'running') throw notPausableError(this, state);
    const pause = (): Promise<void> =>
      this.#disks
        .withoutLimit(() => this.#container.pause())
        .catch(async (error: unknown) => {
          // The error may have occurred after the container was paused. Unpause it here, because there will be no
          // fault whose healing does so.
          await this.#container.unpause().catch(() => undefined);
          throw error;
        });
    // On a busy host, the engine sometimes gives up before it has frozen every process.
    await this.stateCache
      .bypassDuring(() => pause().catch(pause))
      .catch((error: unknown) => {
        throw this.#wrapError('paused', error);
      });
  }

  async useImage(image: string): Promise<void> {
    await this.#cancelStart();
    const info = await this.#inspectContainer(false);
    if (info === undefined) await this.#requireKeptData();
    if (info?.State.Running === true) throw imageInUseError(this);
    await requireNodeImage(this.#options.engine, image);
    this.#factory.mountedDirs.create();
    const neverRan = info === undefined || info.State.Status === 'created';
    const imageChange = neverRan ? this.#factory.recreate(info, image) : this.#changeImage(image);
    this.#containerOperation = imageChange;
    await imageChange;
  }

  syncDevDir(): Promise<void> {
    return this.#runIfPresent('given its development code', () =>
      this.#factory.mountedDirs.syncDev(this.#container),
    );
  }

  /**
   * Uploads the current disk and clock faults to the node, replacing any that a previous daemon has left
   * there. Kills and restarts the node if its disks need a reboot to recover.
   */
  async syncMachineRule(): Promise<void> {
    await this.#runIfPresent('given its disk and clock faults', () => this.machine.writeRule());
    if (!(await this.#disks.needsReboot())) return;
    await this.kill();
    // Do not wait for the boot, which may itself wait for a quorum. If the boot fails, the status reports
    // that.
    this.start({ isHealing: true }).catch(() => undefined);
  }

  /**
   * Updates the node's routes to the members' advertised client URLs. A node that is not running applies the
   * routes when it boots or resumes. See member-routes.ts.
   */
  async updateMemberRoutes(): Promise<void> {
    const { plan, nodes } = this.#options;
    if (!hasIsolatedNetwork(plan)) return;
    await this.#containerOperation.catch(() => undefined);
    const archive = await createTar([
      { path: routeScriptPath, text: routeScript(nodes()), mode: 0o755 },
    ]);
    const action = 'given the routes to the members';
    await this.#runIfPresent(action, () => this.#container.putArchive(archive, { path: '/' }));
    const { code = 0, stderr = '' } = (await this.runIfUp(routeScriptPath)) ?? {};
    if (code !== 0) throw this.#wrapError(action, new Error(stderr.trim()));
  }

  /** Updates the node's DNS records. A node that is not running reads the records when it boots or resumes. */
  async updateDnsRecords(): Promise<void> {
    await this.#waitForContainer();
    if ((await this.#inspectContainer()) === undefined) return;
    const archive = await createTar(this.#factory.renderDnsFiles());
    const action = 'given the names of the nodes';
    await this.#runIfPresent(action, () => this.#container.putArchive(archive, { path: '/' }));
    await this.runIfUp(reloadDnsScript);
  }

  async restartUnit(unit: string, mode: 'stop' | 'kill' = 'stop'): Promise<void> {
    const { state } = await this.#readState();
    if (state !== 'running') {
      throw await unitFailedError(this, unit, `cannot be restarted: the node is ${state}`);
    }
    const result = await this.exec(['/bin/sh', '-c', restartScript, unit, mode]);
    this.#unitCache.invalidate();
    if (result.code === 0) {
      this.#unitCache.set(result.stdout);
      return this.#recordStore(result.stdout);
    }
    throw await unitFailedError(this, unit, `failed to start (${result.stderr.trim()})`);
  }

  /**
   * Cancels any start in progress. Waits for a container that is being created, but not for one that is
   * starting.
   */
  async abortStart(): Promise<void> {
    this.#markStopRequested();
    await this.#creation.catch(() => undefined);
  }

  /** Completes or rolls back an interrupted image change. */
  async recoverImageChange(): Promise<void> {
    await recoverImageChange(this.#containerRef);
  }

  /** Kills the node, and removes its container and its volumes. */
  async remove(): Promise<void> {
    await this.#cancelStart();
    await this.recoverImageChange();
    const exists = (await this.#inspectContainer()) !== undefined;
    const { engine } = this.#options;
    if (exists)
      await this.stateCache.bypassDuring(() => removeContainer(engine, this.containerName));
    for (const volume of this.#factory.volumes) await removeVolume(engine, volume);
  }

  async applySettings(settings: NodeSettings): Promise<void> {
    this.plan = { ...this.plan, ...settings };
    const archive = await createTar(this.#factory.applySettings(settings));
    const action = 'given its settings';
    await this.#runIfPresent(action, () => this.#container.putArchive(archive, { path: '/' }));
    const { code = 0, stderr = '' } = (await this.runIfUp('systemctl daemon-reload')) ?? {};
    if (code !== 0) throw this.#wrapError(action, new Error(stderr.trim()));
  }

  async replaceFile(path: string, text: string): Promise<void> {
    const script = 'mkdir -p "$(dirname "$0")" && cat >"$0.new" && mv "$0.new" "$0"';
    const { code, stderr } = await this.exec(['/bin/sh', '-c', script, path], text);
    if (code === 0) return;
    throw new ClusterError('E_FAILED', `${path} cannot be written: ${stderr.trim()}`);
  }

  async inspect(options?: InspectOptions): Promise<NodeInfo> {
    const isQuick =
      (options?.units === false || options?.asTold === true) && options.fresh !== true;
    const { state, ...info } = await (isQuick ? this.stateCache.read() : this.stateCache.refresh());
    if (options?.units === false) return { state, ...info, pid: null, root: null, units: [] };
    if (options?.fresh === true) this.#unitCache.invalidate();
    // Query the units only on a running node. A paused node cannot respond, so report their last known state.
    const useCachedUnits = options?.asTold === true && this.#unitCache.text !== '';
    if (state === 'running' && !useCachedUnits) await this.#unitCache.refresh();
    const text = state === 'running' || state === 'paused' ? this.#unitCache.text : '';
    await this.#recordStore(text);
    const pid = parseMainPid(text, options?.pidOf ?? storeUnit);
    const { file } = this.plan.cloudConfig;
    const warnings = parseConfigFailures(text).map((failure) => prefixWithFile(file, failure));
    warnings.push(...this.#images.warnings);
    const missingUnits = state === 'running' ? this.#unitCache.failure : undefined;
    return { state, ...info, pid, root: null, units: parseUnits(text), missingUnits, warnings };
  }

  async listReplacedMounts(isThorough: boolean): Promise<Observation<readonly MountRule[]>> {
    const { state, startedAt } = await this.stateCache.read();
    return state === 'running'
      ? this.#mountProbe.listReplaced(startedAt, isThorough)
      : observed([]);
  }

  async lastLogLines(count: number, unit = storeUnit): Promise<readonly string[]> {
    // Match `_SYSTEMD_UNIT`, because `-u` would include systemd's own messages about the unit.
    const args = ['journalctl', '-q', '-o', 'cat', '-n', String(count), `_SYSTEMD_UNIT=${unit}`];
    let text = '';
    // Limit the wait, because a node that is paused in the meantime only responds once it resumes.
    await waitAtMost(this.#options.clock, logTimeoutMs, async () => {
      const { code, stdout } = await this.exec(args);
      if (code === 0) text = stdout;
    });
    return text.split('\n').filter((line) => line !== '');
  }

  /**
   * Runs a command in the node, through `leafCgroupWrapper` because the node may still be booting. Throws
   * ClusterError E_FAILED if the node is not running.
   */
  exec(args: readonly string[], stdin?: string): Promise<ExecResult> {
    return execInContainer(
      this.#options.engine,
      this.containerName,
      [leafCgroupWrapper, ...args],
      stdin,
    );
  }

  run(script: string): Promise<ExecResult> {
    return this.exec(['sh', '-c', script]);
  }

  /**
   * Runs a shell script in the node. Returns undefined if the node is not running, or is killed, restarted or
   * paused in the meantime.
   */
  async runIfUp(script: string): Promise<ExecResult | undefined> {
    const startTime = await this.#readStartTime();
    if (startTime === undefined) return undefined;
    const result = this.run(script);
    // An exit code of 126 or more means that the script could not be started or was killed. In that case,
    // check below whether the node went down.
    if (
      await result.then(
        ({ code }) => code >= 0 && code < 126,
        () => false,
      )
    )
      return result;
    if ((await this.#readStartTime()) !== startTime) return undefined;
    await this.#waitForExit();
    return (await this.#readStartTime()) === startTime ? result : undefined;
  }

  /**
   * Returns the container's start time, which identifies the current boot, or undefined if the node is not
   * running.
   */
  async #readStartTime(): Promise<string | undefined> {
    const info = await this.#inspectContainer();
    if (info === undefined || this.machine.powerLoss !== undefined) return undefined;
    return toNodeState(info.State) === 'running' ? info.State.StartedAt : undefined;
  }

  async isRunning(): Promise<boolean> {
    return (await this.#readState()).state === 'running';
  }

  get #container(): Docker.Container {
    return this.#options.engine.docker.getContainer(this.containerName);
  }

  get #containerRef(): ContainerRef {
    const { engine, key, node } = this.#options;
    return { engine, key, node: node.name, name: this.containerName };
  }

  async #kill<T>(handleDisks: (kill: () => Promise<void>) => Promise<T>): Promise<T | undefined> {
    await this.#cancelStart();
    const info = await this.#inspectContainer();
    if (info === undefined) return undefined;
    await this.#setRestartPolicy('no');
    if (!info.State.Running) return undefined;
    const kill = async (): Promise<void> => {
      await this.#runIfPresent('killed', () => this.#container.kill({ signal: 'SIGKILL' }));
      await this.#runIfPresent('killed', () => this.#container.wait({ condition: 'not-running' }));
    };
    return this.stateCache.bypassDuring(() => handleDisks(kill));
  }

  /** Resumes whatever is paused, so that it can stop gracefully. Returns whether the node is running. */
  async #prepareStop(): Promise<boolean> {
    await this.#waitForContainer();
    const info = await this.#inspectContainer();
    if (info === undefined) return false;
    await this.#setRestartPolicy('no');
    if (!info.State.Running) return false;
    if (info.State.Paused) {
      await this.#runIfPresent('continued', () => this.#container.unpause());
      // Apply the current link rules first. Otherwise a link fault that was healed during the pause would
      // still affect the units while they shut down.
      await this.#options.onResumed(this.plan).catch(() => undefined);
    }
    await this.unitFaults.resumeAll().catch(() => undefined);
    return true;
  }

  async #stopNow(): Promise<NodeStopResult> {
    if (!(await this.#prepareStop())) return cleanStop;
    const shutDown = (): Promise<NodeStopResult> => halt(this.#container, this.#options.clock);
    return this.stateCache.bypassDuring(shutDown).catch((error: unknown) => {
      throw this.#wrapError('stopped', error);
    });
  }

  async #startNow(throwIfCanceled: () => void, isHealing = false): Promise<void> {
    // Wait for an image change that may be in progress.
    await this.#waitForContainer();
    // Set `skipRecovery` to false, so that an interrupted image change is recovered even on a node that has
    // never started.
    const info = await this.#inspectContainer(false);
    if (info?.State.Paused === true) {
      await this.#container.unpause().catch((error: unknown) => {
        throw this.#wrapError('continued', error);
      });
      // Apply the link rules that were set while the node was paused.
      await this.#options.onResumed(this.plan);
      await Promise.all([this.updateMemberRoutes(), this.runIfUp(reloadDnsScript)]);
      await this.unitFaults.resumePending();
      return;
    }
    if (info === undefined) await this.#requireKeptData();
    const isRunning = info?.State.Running === true;
    const images = isRunning ? undefined : await this.#images.prepare(info, isHealing);
    throwIfCanceled();
    if (!isRunning) this.#unitCache.clear();
    const containerStart = this.#startContainer(info, images, throwIfCanceled);
    this.#containerOperation = containerStart;
    const bootReport = await containerStart;
    throwIfCanceled();
    await this.#finishBoot(bootReport, images, throwIfCanceled).catch(async (error: unknown) => {
      throwIfCanceled();
      throw (await this.#disks.findMountError(this.plan.name)) ?? error;
    });
  }

  async #finishBoot(
    bootReport: BootReport | undefined,
    images: ImageDelivery | undefined,
    throwIfCanceled: () => void,
  ): Promise<void> {
    await this.#options.onStarted(this.plan);
    await images?.complete().finally(throwIfCanceled);
    this.#imagesLoaded.resolve();
    // There is no boot report if the node was already running, or if it rebooted itself. In that
    // case, run `wait-ready` on the node.
    const readiness =
      (await bootReport?.result) ??
      (await this.run('/usr/lib/corral/wait-ready').catch((error: unknown) => error));
    this.#unitCache.invalidate();
    throwIfCanceled();
    await this.#checkReady(readiness);
    if (this.#options.plan.isEngineInVm === true)
      await waitForForwardedPorts(this.plan, this.#options.clock, throwIfCanceled);
  }

  async #startContainer(
    info: Docker.ContainerInspectInfo | undefined,
    images: ImageDelivery | undefined,
    throwIfCanceled: () => void,
  ): Promise<BootReport | undefined> {
    if (info?.State.Running === true) return undefined;
    // Recreate a container that never ran. Its own layer holds no data, and the files for its first
    // start may be gone.
    const neverRan = info?.State.Status === 'created';
    await this.#prepareStart(info !== undefined, throwIfCanceled);
    if (info === undefined || neverRan) {
      await (this.#creation = this.#factory.recreate(info, undefined, images?.files));
      if (neverRan || this.machine.hasRule) await this.syncMachineRule();
    } else {
      await applyAddress(this.#options, info).catch((error: unknown) => {
        throw this.#wrapError('given its new address', error);
      });
      await this.#setRestartPolicy('on-failure');
      const files = [...(await this.#factory.renderRestartFiles()), ...(images?.files ?? [])];
      await this.machine.writeRule(files).catch((error: unknown) => {
        throw this.#wrapError('given its cloud-config', error);
      });
      await this.syncDevDir();
    }
    // Creating the container is slow and starting it is slower, so check for cancellation in between.
    throwIfCanceled();
    const reportsBoot = info === undefined || reportsBootLabel in info.Config.Labels;
    const bootReport = reportsBoot ? await this.#attachBootReport() : undefined;
    await this.#container.start().catch((error: unknown) => {
      bootReport?.close();
      if (engineStatusCode(error) !== 304) throw this.#wrapError('started', error);
    });
    return bootReport;
  }

  async #prepareStart(hasContainer: boolean, throwIfCanceled: () => void): Promise<void> {
    if (hasContainer && this.#options.plan.isEngineInVm === true) {
      const { name, published = {} } = this.plan;
      await waitForFreePorts(name, Object.values(published), this.#options.clock, throwIfCanceled);
    }
    this.#factory.mountedDirs.create();
  }

  #attachBootReport(): Promise<BootReport> {
    return attachBootReport(this.#options.engine, this.#container).catch((error: unknown) => {
      throw this.#wrapError('started', error);
    });
  }

  async #changeImage(image: string): Promise<void> {
    await this.#setRestartPolicy('no');
    await changeImage(this.#containerRef, (name) => this.#factory.create(name, image)).catch(
      (error: unknown) => {
        throw this.#wrapError('switched to another image', error);
      },
    );
  }

  #markStopRequested(): void {
    this.#isStopRequested = true;
    this.#starts.cancel();
  }

  async #cancelStart(): Promise<void> {
    this.#markStopRequested();
    await this.#waitForContainer();
  }

  async #waitForContainer(): Promise<void> {
    await this.#containerOperation.catch(() => undefined);
    await this.machine.powerLoss;
  }

  /**
   * Sets the container's restart policy. The policy `no` keeps a deliberately stopped node down, even if the
   * Docker daemon restarts.
   */
  async #setRestartPolicy(policy: 'no' | 'on-failure'): Promise<void> {
    await this.#runIfPresent('given a restart policy', () =>
      this.#container.update({ RestartPolicy: { Name: policy } }),
    );
  }

  /**
   * Returns undefined if there is no container, or if the container with that name does not belong
   * to this cluster.
   */
  async #inspectContainer(
    skipRecovery = this.#options.isNew(),
  ): Promise<Docker.ContainerInspectInfo | undefined> {
    try {
      const info = await this.#container.inspect();
      return belongsToCluster(this.#options.key, info.Config.Labels) ? info : undefined;
    } catch (error) {
      if (engineStatusCode(error) === 404) {
        if (skipRecovery) return undefined;
        await this.#containerOperation.catch(() => undefined);
        await this.recoverImageChange();
        return this.#inspectContainer(true);
      }
      throw this.#wrapError('inspected', error);
    }
  }

  async #readState(): Promise<ContainerState> {
    const info = await this.#inspectContainer();
    if (info === undefined) {
      const isGone = (await this.#findDataLoss()) !== undefined;
      return { state: 'stopped', container: null, ...(isGone && { isGone }) };
    }
    // Prefer the image name in the label. An upgrade compares this name with the requested image's name, and
    // Podman adds a registry to the name in `Image`.
    const image = info.Config.Labels[pinnedImageLabel] ?? shortenImageReference(info.Config.Image);
    // Take the code's hash from the image tag, because Corral tags its images with a content hash.
    const code = /:([0-9a-f]{12})$/.exec(image)?.[1];
    const state = this.machine.powerLoss === undefined ? toNodeState(info.State) : 'killed';
    return { state, container: info.Id, image, code, startedAt: info.State.StartedAt };
  }

  /** Returns why the node, which has no container, cannot get a new one. */
  async #findDataLoss(): Promise<string | undefined> {
    const { engine, key, plan, isNew } = this.#options;
    if (isNew()) return undefined;
    return findDataLoss(engine, { key, plan, node: this.plan }).catch((error: unknown) => {
      throw this.#wrapError('inspected', error);
    });
  }

  async #requireKeptData(): Promise<void> {
    const reason = await this.#findDataLoss();
    if (reason !== undefined) throw containerGoneError(this.plan, this.#options.plan, reason);
  }

  async #runIfPresent(action: string, operation: () => Promise<unknown>): Promise<void> {
    try {
      await operation();
    } catch (error) {
      // Ignore the statuses which mean that the container is gone or has already stopped.
      if (![304, 404, 409].includes(engineStatusCode(error) ?? 0))
        throw this.#wrapError(action, error);
    }
  }

  async #checkReady(readiness: unknown): Promise<void> {
    const result = readiness as ExecResult;
    const report = readiness instanceof Error ? '' : result.stdout;
    await this.#recordStore(report);
    const units = parseUnits(report);
    const store = units.find((unit) => unit.name === storeUnit);
    const isStoreDown = store !== undefined && /^(failed|.*activating)$/.test(store.state);
    if (!(readiness instanceof Error) && result.code === 0 && !isStoreDown) {
      this.#unitCache.set(result.stdout);
      if (this.#options.nodes().length > lazySessionNodesMax)
        this.#unitSession.run().catch(() => undefined);
      return;
    }
    if (store !== undefined && store.state !== 'active') {
      throw await startFailedError(this, store.reason ?? store.state);
    }
    const { name } = this.plan;
    // If the readiness check could not run or was killed, the container may be exiting, so wait for that.
    if (readiness instanceof Error || result.code > 125) await this.#waitForExit();
    const info = await this.#inspectContainer();
    if (info === undefined || toNodeState(info.State) !== 'running') {
      throw exitedDuringBootError(name, this.containerName, info?.State.ExitCode);
    }
    const reason =
      readiness instanceof Error
        ? readiness.message
        : `${withoutStoreProcess(report)}${result.stderr}`.trim();
    throw new ClusterError('E_FAILED', `${name} failed to boot: ${reason}`, {
      details: { node: name, log: reason.split('\n').slice(-5) },
      remedies: [viewLogsRemedy(this)],
    });
  }

  /**
   * Waits up to `exitTimeoutMs` for the container to exit, because Docker can report an exit late. A timeout
   * is not an error.
   */
  #waitForExit(): Promise<void> {
    return waitAtMost(this.#options.clock, exitTimeoutMs, (abortSignal) =>
      this.#container.wait({ abortSignal }),
    );
  }

  /**
   * Updates the node's plan with the settings that its etcd is really running with. `report` is the output of
   * `/usr/lib/corral/units`.
   */
  async #recordStore(report: string): Promise<void> {
    const store = parseStoreProcess(report);
    if (store === undefined) return;
    this.machine.recordStore(store.args);
    const observed = withObservedStore(this.plan, store, { hasOwnLoopback: true });
    if (observed === this.plan) return;
    this.plan = observed;
    await this.#options.onStoreChange(observed);
  }

  #wrapError(action: string, error: unknown): ClusterError {
    if (error instanceof ClusterError) return error;
    return toNodeError(this.plan.name, action, error);
  }
}

function containerGoneError(node: NodePlan, plan: ClusterPlan, reason: string): ClusterError {
  const { name } = node;
  return new ClusterError(
    'E_FAILED',
    `the container of ${name} no longer exists, so its data is lost: ${reason}`,
    {
      details: { node: name },
      remedies: [
        `${replaceNodeCommand(node, plan.name)}  # replaces it with a new node`,
        `${formatUpCommand(planToSpec(plan), '--recreate')}  # deletes the data of all nodes`,
      ],
    },
  );
}

function imageInUseError({ plan, cluster }: NodeHandle): ClusterError {
  const { name } = plan;
  return new ClusterError('E_FAILED', `${name} is running: stop it before changing its image`, {
    details: { node: name },
    remedies: [`corral node stop ${name}${nameFlag(cluster)}`],
  });
}

function exitedDuringBootError(name: string, container: string, code = -1): ClusterError {
  return new ClusterError('E_FAILED', `${name} exited during boot (exit code ${code})`, {
    details: { node: name, container },
    remedies: [
      `docker logs ${container}`,
      'use a container engine that allows the SYS_ADMIN capability and private cgroup namespaces',
      processRuntimeAdvice,
    ],
  });
}
