// A node that runs as a container with systemd as its first process. The node's state is read from
// the Docker daemon and not kept in this handle, so a new cluster daemon can take over from a
// previous one.
import { ClusterError } from '@corral/kit';
import type Docker from 'dockerode';
import { statusOf, withoutEngine } from '@corral/images/engine';
import {
  lookInside,
  notPausable,
  startFailure,
  unitFailure,
} from '../../model/status/boot-failure.js';
import { placedIn } from '../../model/plan/cloud-config.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';
import { nodeUrls } from '../../model/store-settings/store-urls.js';
import type { NodePlan, ClusterPlan } from '../../model/plan/cluster-plan.js';
import { endedWell } from '../../model/runtime/runtime.js';
import type {
  InspectOptions,
  NodeEnd,
  NodeFacts,
  NodeHandle,
} from '../../model/runtime/runtime.js';
import { doorUrls } from '../doors/plan-door.js';
import { Starts } from '../handle/starts.js';
import { listenToBoot } from './inside/boot-report.js';
import type { BootReport } from './inside/boot-report.js';
import { execIn } from './inside/exec.js';
import type { ExecResult } from './inside/exec.js';
import { changeImage, requireNodeImage, settleImage } from './container/change-image.js';
import type { ContainerPlace } from './container/change-image.js';
import { isOf, tellsBootLabel } from './engine/labels.js';
import { halt } from './container/halt.js';
import { isLeftDown, leaf, nodeStateOf } from './container/node-container.js';
import { NodeMaker } from './container/node-maker.js';
import type { DockerNodeOptions } from './container/node-options.js';
import { publishedUrls } from './published.js';
import { nodeError, removeContainer, removeVolume } from './engine/removal.js';
import {
  KnownUnits,
  within,
  mainPid,
  readUnapplied,
  readUnits,
  restartScript,
} from './inside/units.js';
import { nameFlag, replaceNode } from '../../model/status/missing.js';
import { specOf, upCommand } from '../../model/make-plan/up-command.js';

const endLateMs = 10_000;
const logLateMs = 5_000;

export class DockerNode implements NodeHandle {
  readonly cluster: string;
  readonly plan: NodePlan;
  readonly clientUrls: readonly string[];
  readonly peerUrls: readonly string[];
  readonly doorUrls: readonly string[];
  readonly containerName: string;
  readonly devFolder: string;
  readonly #maker: NodeMaker;
  readonly #options: DockerNodeOptions;
  readonly #units: KnownUnits;
  readonly #starts = new Starts(this);
  /** The pending creation, start or image change of the container. Stopping the node waits for it. */
  #coming: Promise<unknown> = Promise.resolve();
  #making: Promise<unknown> = Promise.resolve();
  /** Whether a stop was requested since the last start. The Docker daemon may not have received it yet. */
  #isUnwanted = false;

  constructor(options: DockerNodeOptions) {
    this.#options = options;
    this.#units = new KnownUnits(options.clock, () => this.exec(['/usr/lib/corral/units']));
    this.cluster = options.key.name;
    this.plan = options.node;
    this.#maker = new NodeMaker(options);
    this.containerName = this.#maker.name;
    this.devFolder = this.#maker.folders.dev;
    this.clientUrls = publishedUrls(options.node);
    this.peerUrls = nodeUrls(options.node).peer;
    this.doorUrls = doorUrls(options.plan, options.node);
  }

  start(): Promise<void> {
    this.#isUnwanted = false;
    return this.#starts.join((checkWanted) => this.#startNow(checkWanted));
  }

  /**
   * Starts the node again if a restart of the Docker daemon left it down. Docker does not guarantee
   * this for the on-failure restart policy.
   */
  async comeBack(): Promise<void> {
    const facts = await this.#look();
    if (facts !== undefined && isLeftDown(facts) && !this.#isUnwanted) await this.start();
  }

  stop(): Promise<NodeEnd> {
    this.#unwant();
    return this.#stopNow();
  }

  async stopping(): Promise<readonly string[]> {
    const words = ['--state=deactivating', '--plain', '--no-legend', '--no-pager'];
    const { stdout } = await this.exec(['systemctl', 'list-units', ...words]);
    return stdout.split('\n').flatMap((line) => line.split(' ', 1).filter(Boolean));
  }

  reboot(onEnd?: (end: NodeEnd) => void): Promise<void> {
    this.#isUnwanted = false;
    return this.#starts.replace(async (checkWanted) => {
      const end = await this.#stopNow();
      onEnd?.(end);
      checkWanted();
      await this.#startNow(checkWanted);
    });
  }

  async kill(): Promise<void> {
    await this.#endStart();
    const facts = await this.#look();
    if (facts === undefined) return;
    await this.#restartBy('no');
    if (!facts.State.Running) return;
    await this.#end('killed', () => this.#container.kill({ signal: 'SIGKILL' }));
    await this.#container.wait({ condition: 'not-running' }).catch(() => undefined);
  }

  async pause(): Promise<void> {
    const { state } = await this.#state();
    if (state !== 'running') throw notPausable(this, state);
    await this.#container.pause().catch((error: unknown) => {
      throw this.#failed('paused', error);
    });
  }

  async useImage(image: string): Promise<void> {
    await this.#endStart();
    const facts = await this.#look(false);
    if (facts === undefined && !this.#options.isNew()) {
      throw containerGone(this.plan, this.#options.plan);
    }
    if (facts?.State.Running === true) throw imageInUse(this);
    await requireNodeImage(this.#options.engine, image);
    this.#maker.folders.make();
    const isUnused = facts === undefined || facts.State.Status === 'created';
    const changed = isUnused ? this.#maker.makeAnew(facts, image) : this.#changeImage(image);
    this.#coming = changed;
    await changed;
  }

  async restartUnit(unit: string, end: 'stop' | 'kill' = 'stop'): Promise<void> {
    const { state } = await this.#state();
    if (state !== 'running') {
      throw await unitFailure(this, unit, `cannot be restarted: the node is ${state}`);
    }
    const result = await this.exec(['/bin/sh', '-c', restartScript, unit, end]);
    this.#units.forget();
    if (result.code === 0) {
      this.#units.keep(result.stdout);
      return;
    }
    throw await unitFailure(this, unit, `failed to start (${result.stderr.trim()})`);
  }

  /**
   * Cancels a start in progress, and waits until the container is no longer being created. Does not
   * wait for a container that is starting.
   */
  async giveUp(): Promise<void> {
    this.#unwant();
    await this.#making.catch(() => undefined);
  }

  /** Completes or rolls back an interrupted image change. */
  async settle(): Promise<void> {
    await settleImage(this.#place);
  }

  /** Kills the node, and removes its container and its volume. */
  async remove(): Promise<void> {
    await this.#endStart();
    await this.settle();
    const isThere = (await this.#look()) !== undefined;
    if (isThere) await removeContainer(this.#options.engine, this.containerName);
    await removeVolume(this.#options.engine, this.#maker.volume);
  }

  async replaceFile(path: string, text: string): Promise<void> {
    const script = 'mkdir -p "$(dirname "$0")" && cat >"$0.new" && mv "$0.new" "$0"';
    const { code, stderr } = await this.exec(['/bin/sh', '-c', script, path], text);
    if (code === 0) return;
    throw new ClusterError('E_FAILED', `${path} cannot be written: ${stderr.trim()}`);
  }

  async inspect(options?: InspectOptions): Promise<NodeFacts> {
    const { state, ...facts } = await this.#state();
    if (options?.units === false) return { state, ...facts, pid: null, root: null, units: [] };
    if (options?.fresh === true) this.#units.forget();
    // A paused node cannot be queried, so report the units' last known state.
    const isTold = options?.asTold === true && this.#units.text !== '';
    if (state === 'running' && !isTold) await this.#units.refresh();
    const text = state === 'running' || state === 'paused' ? this.#units.text : '';
    const pid = mainPid(text, options?.pidOf ?? storeUnit);
    const { file } = this.plan.cloudConfig;
    const warnings = readUnapplied(text).map((failure) => placedIn(file, failure));
    return { state, ...facts, pid, root: null, units: readUnits(text), warnings };
  }

  async lastLogLines(count: number, unit = storeUnit): Promise<readonly string[]> {
    // Match `_SYSTEMD_UNIT`, because `-u` would include systemd's own messages about the unit.
    const words = ['journalctl', '-q', '-o', 'cat', '-n', String(count), `_SYSTEMD_UNIT=${unit}`];
    let text = '';
    // Limit the wait, because a node that is paused in the meantime only responds once it resumes.
    await within(this.#options.clock, logLateMs, async () => {
      text = (await this.exec(words)).stdout;
    });
    return text.split('\n').filter((line) => line !== '');
  }

  /**
   * Runs a command in the node, through `leafWrapper` because the node may still be booting. Throws
   * ClusterError E_FAILED if the node is not running.
   */
  exec(words: readonly string[], stdin?: string): Promise<ExecResult> {
    return execIn(this.#options.engine, this.containerName, [leaf, ...words], stdin);
  }

  run(script: string): Promise<ExecResult> {
    return this.exec(['sh', '-c', script]);
  }

  async isRunning(): Promise<boolean> {
    return (await this.#state()).state === 'running';
  }

  get #container(): Docker.Container {
    return this.#options.engine.docker.getContainer(this.containerName);
  }

  get #place(): ContainerPlace {
    const { engine, key, node } = this.#options;
    return { engine, key, node: node.name, name: this.containerName };
  }

  async #stopNow(): Promise<NodeEnd> {
    await this.#coming.catch(() => undefined);
    const facts = await this.#look();
    if (facts === undefined) return endedWell;
    await this.#restartBy('no');
    if (!facts.State.Running) return endedWell;
    if (facts.State.Paused) await this.#end('continued', () => this.#container.unpause());
    return halt(this.#container, this.#options.clock).catch((error: unknown) => {
      throw this.#failed('stopped', error);
    });
  }

  async #startNow(checkWanted: () => void): Promise<void> {
    // Wait for an image change that may be in progress.
    await this.#coming.catch(() => undefined);
    // Always recover from an interrupted image change, which can also affect a node that never started.
    const facts = await this.#look(false);
    if (facts?.State.Paused === true) {
      await this.#container.unpause().catch((error: unknown) => {
        throw this.#failed('continued', error);
      });
      // Link rules that were set while the node was paused have not been applied to it yet.
      await this.#options.onContinued(this.plan);
      return;
    }
    checkWanted();
    const coming = this.#bringUp(facts, checkWanted);
    this.#coming = coming;
    const boot = await coming;
    checkWanted();
    await this.#options.onStarted(this.plan);
    // There is no boot report if the node was already running or rebooted by itself. Query it with
    // `wait-ready` instead.
    const ready =
      (await boot?.told) ??
      (await this.run('/usr/lib/corral/wait-ready').catch((why: unknown) => why));
    this.#units.forget();
    checkWanted();
    await this.#checkReady(ready);
  }

  async #bringUp(
    facts: Docker.ContainerInspectInfo | undefined,
    checkWanted: () => void,
  ): Promise<BootReport | undefined> {
    if (facts?.State.Running === true) return undefined;
    // Recreate a container that never ran. It holds no data, and the files for its first start may
    // be gone.
    const isUnused = facts?.State.Status === 'created';
    if (facts === undefined && !this.#options.isNew()) {
      throw containerGone(this.plan, this.#options.plan);
    }
    this.#maker.folders.make();
    if (facts === undefined || isUnused) await (this.#making = this.#maker.makeAnew(facts));
    else {
      await this.#restartBy('on-failure');
      await this.#maker.giveAgain(this.#container);
    }
    // Creating the container is slow and starting it is slower, so check for cancellation in between.
    checkWanted();
    const tells = facts === undefined || tellsBootLabel in facts.Config.Labels;
    const boot = tells ? await this.#listen() : undefined;
    await this.#container.start().catch((error: unknown) => {
      boot?.close();
      if (statusOf(error) !== 304) throw this.#failed('started', error);
    });
    return boot;
  }

  #listen(): Promise<BootReport> {
    return listenToBoot(this.#options.engine, this.#container).catch((error: unknown) => {
      throw this.#failed('started', error);
    });
  }

  async #changeImage(image: string): Promise<void> {
    await this.#restartBy('no');
    await changeImage(this.#place, (name) => this.#maker.make(name, image)).catch(
      (error: unknown) => {
        throw this.#failed('switched to another image', error);
      },
    );
  }

  #unwant(): void {
    this.#isUnwanted = true;
    this.#starts.end();
  }

  /** Cancels a start in progress, and waits for its pending container operation to finish. */
  async #endStart(): Promise<void> {
    this.#unwant();
    await this.#coming.catch(() => undefined);
  }

  /**
   * With the policy 'no', a node that was stopped on purpose stays down, even across a restart of
   * the Docker daemon.
   */
  async #restartBy(policy: 'no' | 'on-failure'): Promise<void> {
    await this.#end('given a restart policy', () =>
      this.#container.update({ RestartPolicy: { Name: policy } }),
    );
  }

  /**
   * Inspects the node's container. Returns undefined if there is none, or if the container with
   * that name does not belong to this cluster.
   */
  async #look(isSettled = this.#options.isNew()): Promise<Docker.ContainerInspectInfo | undefined> {
    try {
      const facts = await this.#container.inspect();
      return isOf(this.#options.key, facts.Config.Labels) ? facts : undefined;
    } catch (error) {
      if (statusOf(error) === 404) {
        if (isSettled) return undefined;
        await this.#coming.catch(() => undefined);
        await this.settle();
        return this.#look(true);
      }
      throw this.#failed('inspected', error);
    }
  }

  async #state(): Promise<Pick<NodeFacts, 'state' | 'container' | 'image' | 'code'>> {
    const facts = await this.#look();
    if (facts === undefined) return { state: 'stopped', container: null };
    const { Image: image } = facts.Config;
    // The tags of Corral's images are content hashes.
    const code = /:([0-9a-f]{12})$/.exec(image)?.[1];
    return { state: nodeStateOf(facts.State), container: facts.Id, image, code };
  }

  async #end(what: string, act: () => Promise<unknown>): Promise<void> {
    try {
      await act();
    } catch (error) {
      // Ignore these statuses: the container is gone or has already stopped.
      if (![304, 404, 409].includes(statusOf(error) ?? 0)) throw this.#failed(what, error);
    }
  }

  async #checkReady(ready: unknown): Promise<void> {
    const result = ready as ExecResult;
    const units = readUnits(ready instanceof Error ? '' : result.stdout);
    const store = units.find((unit) => unit.name === storeUnit);
    const isLost = store !== undefined && /^(failed|.*activating)$/.test(store.state);
    if (!(ready instanceof Error) && result.code === 0 && !isLost) {
      this.#units.keep(result.stdout);
      return;
    }
    if (store !== undefined && store.state !== 'active') {
      throw await startFailure(this, store.reason ?? store.state);
    }
    const { name } = this.plan;
    // The command fails when its container exits, but Docker may report the exit only later. Wait
    // for that.
    if (ready instanceof Error || result.code > 125) {
      const { clock } = this.#options;
      await within(clock, endLateMs, (abortSignal) => this.#container.wait({ abortSignal }));
    }
    const facts = await this.#look();
    if (facts === undefined || nodeStateOf(facts.State) !== 'running') {
      throw endedAtBoot(name, this.containerName, facts?.State.ExitCode);
    }
    const why = ready instanceof Error ? ready.message : `${result.stdout}${result.stderr}`.trim();
    throw new ClusterError('E_FAILED', `${name} failed to boot: ${why}`, {
      details: { node: name, log: why.split('\n').slice(-5) },
      remedies: [lookInside(this)],
    });
  }

  #failed(what: string, error: unknown): ClusterError {
    if (error instanceof ClusterError) return error;
    return nodeError(this.plan.name, what, error);
  }
}

/**
 * The error for a node whose container is gone. It is not recreated, because a member with an empty
 * log could vote twice.
 */
function containerGone(node: NodePlan, plan: ClusterPlan): ClusterError {
  const { name } = node;
  return new ClusterError(
    'E_FAILED',
    `the container of ${name} no longer exists, so its data is lost`,
    {
      details: { node: name },
      remedies: [
        `${replaceNode(node, plan.name)}  # replaces it with a new node`,
        `${upCommand(specOf(plan), '--recreate')}  # recreates the cluster`,
      ],
    },
  );
}

function imageInUse({ plan, cluster }: NodeHandle): ClusterError {
  const { name } = plan;
  return new ClusterError('E_FAILED', `${name} is running: stop it before changing its image`, {
    details: { node: name },
    remedies: [`corral node stop ${name}${nameFlag(cluster)}`],
  });
}

function endedAtBoot(name: string, container: string, code = -1): ClusterError {
  return new ClusterError('E_FAILED', `${name} exited during boot (exit code ${code})`, {
    details: { node: name, container },
    remedies: [
      `docker logs ${container}`,
      'use a container engine that allows the SYS_ADMIN capability and private cgroup namespaces',
      withoutEngine,
    ],
  });
}
