// The runtime that runs nodes as Docker containers. All its state can be read back from the Docker daemon,
// except for the link rules.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import type { Duplex } from 'node:stream';
import { isDeepStrictEqual } from 'node:util';
import { findNodeImage } from '@corral/images';
import type { Engine } from '@corral/images/engine';
import { ClusterError, errorMessage } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import type { DirectedLink } from '@corral/check';
import type { RequestFaultInjector } from '../../model/runtime/request-faults.js';
import { listMovedNodes } from '../../model/plan/addresses.js';
import { hasIsolatedNetwork } from '../../model/plan/cluster-plan.js';
import type { ClusterPlan, NodePlan } from '../../model/plan/cluster-plan.js';
import type {
  ClientListeners,
  DiscoveryHandle,
  LinkProbe,
  LinkRule,
  NodeHandle,
  NodeRuntime,
  PaceStart,
  PublishedRelays,
} from '../../model/runtime/runtime.js';
import { isPublishedLink } from '../../model/runtime/runtime.js';
import { ClientProxies } from '../client-proxy/client-proxies.js';
import { findCommonPinnedImage, destroyCluster } from './engine/cluster-resources.js';
import { listNodeRecords } from './container/dns-records.js';
import { routeScript } from './container/member-routes.js';
import { DockerDiscovery } from './discovery.js';
import { watchContainerEvents } from './engine/events.js';
import { resourceName } from './engine/labels.js';
import type { ClusterKey } from './engine/labels.js';
import { ImageSharer } from './images/image-sharer.js';
import { DockerLinks } from './links/links.js';
import { readDelayProgram } from './links/packet-delay.js';
import { tunnelWrapper } from './links/packet-loss.js';
import {
  ensureNetwork,
  hasClientContainers,
  readMacAddresses,
  reconnectContainers,
  requireUniqueNumber,
} from './engine/network.js';
import { requireReachableNodes } from './engine/reachability.js';
import { renderMachineFiles } from '../machine/machine-files.js';
import { containerDisk } from './container/container-factory.js';
import { containerInspectorAccess } from './exec/inspector-access.js';
import { PortTunnel } from './exec/port-tunnel.js';
import { execStreaming } from './exec/streaming-exec.js';
import { leafCgroupWrapper } from './container/node-container.js';
import { DockerNode } from './node.js';
import { publishPorts } from './published-ports.js';
import { readReservedPorts, reservedPorts } from '../host/reserved-ports.js';
import { ensureSshKey } from './ssh-key.js';
import { selectRules } from '../../model/plan/node-rules.js';
import type { Capacity } from '../../model/runtime/capacity.js';
import { readEngineCapacity } from './engine/capacity.js';
import { updateCpuShares } from './container/cpu-shares.js';

type DockerRuntimeOptions = {
  readonly engine: Engine;
  readonly key: ClusterKey;
  readonly plan: ClusterPlan;
  readonly clusterDir: string;
  /**
   * True until the cluster has booted successfully once. Until then, the containers of the nodes in
   * `plan` may be created. After that, a missing one is created only if its volumes have the node's data.
   */
  readonly isNew: boolean;
  /** The node image. Defaults to the image that matches this copy of Corral. */
  readonly image?: string;
  readonly clock: Clock;
  readonly logger: Logger;
};

export class DockerRuntime implements NodeRuntime {
  readonly canRemoveRunningNodes = true;
  readonly kind = 'docker';
  readonly discovery: DiscoveryHandle;
  readonly #options: DockerRuntimeOptions;
  readonly #discovery: DockerDiscovery;
  readonly #links: DockerLinks;
  readonly #imageSharer: ImageSharer;
  readonly #clientProxies: ClientProxies;
  readonly #nodes = new Map<string, DockerNode>();
  readonly #tunnels = new Map<string, PortTunnel>();
  readonly #creatableNodes: Set<string>;
  /** The image that each newly added node is pinned to, by node name. */
  readonly #pinnedImages = new Map<string, string | undefined>();
  #events: { close(): void } | undefined;
  #plan: ClusterPlan;
  #publishedRelays: PublishedRelays | undefined;
  #image: Promise<string> | undefined;
  #network: Promise<void> | undefined;
  #isDiscoveryUp = false;
  #scheduleStart: PaceStart = (_node, start) => start();
  #onShutdown: (node: string) => void = () => undefined;
  #onStoreChange: (node: NodePlan) => Promise<void> = () => Promise.resolve();

  constructor(options: DockerRuntimeOptions) {
    this.#options = options;
    const { plan } = options;
    this.#plan = plan;
    this.#creatableNodes = new Set(options.isNew ? plan.nodes.map(({ name }) => name) : []);
    const image = (): Promise<string> => this.#findImage();
    const ensureNetwork = (): Promise<void> => this.#ensureNetwork();
    this.#discovery = new DockerDiscovery({ ...options, image, ensureNetwork });
    this.#imageSharer = new ImageSharer({ ...options, holder: plan.createdAt, ensureNetwork });
    const isUp = (): boolean => this.#isDiscoveryUp;
    this.discovery = {
      canStartAfterNodes: true,
      devDir: this.#discovery.devDir,
      inspectorAccess: containerInspectorAccess(() =>
        options.engine.docker.getContainer(this.#discovery.containerName),
      ),
      get url() {
        return isUp() ? `http://127.0.0.1:${plan.discoveryPort}` : undefined;
      },
      setOptions: (serviceOptions) => this.#discovery.setOptions(serviceOptions),
      prepare: async () => {
        // For a new cluster, the provider has already checked that the nodes are reachable.
        if (options.isNew) return;
        await requireReachableNodes(options.engine, "use Corral on Docker's host");
        await ensureNetwork();
        await reconnectContainers(options.engine, options.key);
      },
      start: ({ waitsForDebugger = false } = {}) => this.#startDiscovery(waitsForDebugger),
      needsStart: () => this.#discovery.needsStart(),
      stop: async () => {
        this.#isDiscoveryUp = false;
        await this.#discovery.stop();
      },
    };
    this.#clientProxies = new ClientProxies(options);
    this.#links = new DockerLinks({
      plan,
      run: async (name, script) => this.#nodes.get(name)?.runIfUp(script),
      getDelayProgram: readDelayProgram,
      readMacAddresses: () => readMacAddresses(options.engine, options.key),
      hasClientContainers: () => this.hasClientContainers(),
    });
  }

  async claimAddresses(): Promise<void> {
    const { engine, key, plan } = this.#options;
    await this.#ensureNetwork();
    await requireUniqueNumber(engine, key, plan);
  }

  get clients(): ClientListeners {
    return this.#clientProxies;
  }

  get requests(): RequestFaultInjector {
    return this.#clientProxies;
  }

  readCapacity(): Promise<Capacity> {
    return readEngineCapacity(this.#options.engine);
  }

  async allocate(node: NodePlan): Promise<NodePlan> {
    const { engine, key } = this.#options;
    this.#pinnedImages.set(node.name, await findCommonPinnedImage(engine, key));
    const [publishedNode = node] = await publishPorts(
      [node],
      new Set([...reservedPorts(this.#plan), ...readReservedPorts(key.home)]),
      this.#plan,
    );
    this.#creatableNodes.add(node.name);
    return publishedNode;
  }

  create(node: NodePlan): DockerNode {
    const { mount = [], disk = [] } = this.#plan;
    const mountPaths = selectRules([...mount, ...disk], node).map(({ path }) => path);
    const dockerNode = new DockerNode({
      ...this.#options,
      node,
      nodes: () => this.#plan.nodes,
      imageRules: () => this.#plan.loadImage,
      shareImage: (image, nodeImage) => this.#imageSharer.share(image, nodeImage),
      image: () => this.#findImage(),
      pinnedImage: this.#pinnedImages.get(node.name),
      ensureNetwork: () => this.#ensureNetwork(),
      getCaCert: () => this.#discovery.getCaCert(),
      publicKey: () => Promise.resolve(ensureSshKey(this.#options.clusterDir).publicKey),
      machineFiles: () => renderMachineFiles({ ...containerDisk, mountPaths }),
      isNew: () => this.#creatableNodes.has(node.name),
      onStarted: async ({ name }) => {
        this.#creatableNodes.delete(name);
        await this.#clientProxies.setServing(name, true);
        await this.#links.reapply(name);
        await updateCpuShares(this.#options.engine, this.#options.key, this.#plan.nodes, name);
      },
      onResumed: ({ name }) => this.#links.apply(name),
      onStoreChange: (changed) => this.#onStoreChange(changed),
    });
    this.#nodes.set(node.name, dockerNode);
    return dockerNode;
  }

  async remove(node: NodeHandle): Promise<void> {
    const { name } = node.plan;
    await node.stop();
    await this.#nodes.get(name)?.remove();
    this.#nodes.delete(name);
    this.#tunnels.delete(name);
    // Remove the node's directory. Otherwise a later node with the same name would run the development code
    // that was installed on this one.
    rmSync(join(this.#options.clusterDir, 'nodes', name), { recursive: true, force: true });
  }

  async setPlan(plan: ClusterPlan): Promise<void> {
    this.#events ??= this.#watchEvents();
    const hasNewRoutes = routeScript(plan.nodes) !== routeScript(this.#plan.nodes);
    const hasNewNames = !isDeepStrictEqual(
      listNodeRecords(plan.nodes),
      listNodeRecords(this.#plan.nodes),
    );
    const hasNewAddress = listMovedNodes(this.#plan, plan).length > 0;
    this.#plan = plan;
    await Promise.all([this.#links.setPlan(plan), this.#clientProxies.setPlan(plan)]);
    if (hasNewRoutes)
      await Promise.all([...this.#nodes.values()].map((node) => node.updateMemberRoutes()));
    if (hasNewNames) await this.#updateDnsRecords(hasNewAddress);
  }

  hasClientContainers(): Promise<boolean> {
    return hasClientContainers(this.#options.engine, this.#options.key, this.#plan);
  }

  openTunnel({ name, address }: NodePlan, port: number): Duplex | undefined {
    if (!hasIsolatedNetwork(this.#plan)) return undefined;
    const tunnel = this.#tunnels.getOrInsertComputed(name, () => this.#createTunnel(name));
    return tunnel.connect(address, port);
  }

  setPublishedRelays(relays: PublishedRelays): void {
    this.#publishedRelays = relays;
  }

  async setLink(link: DirectedLink, rule: LinkRule): Promise<void> {
    if (isPublishedLink(link)) {
      await Promise.all([
        this.#publishedRelays?.setRule(link, rule),
        this.#links.setPublishedRule(link, rule),
      ]);
      return;
    }
    await this.#linkController(link).setRule(link, rule);
    if (this.#clientProxies.isClientLink(link)) await this.#links.setClientRule(link, rule);
  }

  async resetLink(link: DirectedLink): Promise<void> {
    if (isPublishedLink(link)) {
      this.#publishedRelays?.reset(link);
      return;
    }
    await this.#linkController(link).reset(link);
    if (this.#clientProxies.isClientLink(link)) await this.#links.resetClients(link);
  }

  holdCloses(node: string, isHeld: boolean): Promise<void> {
    this.#publishedRelays?.holdCloses(node, isHeld);
    return this.#clientProxies.holdCloses(node, isHeld);
  }

  probeLink(link: DirectedLink): Promise<LinkProbe> {
    return this.#linkController(link).probe(link);
  }

  paceRestarts(pace: PaceStart): void {
    this.#scheduleStart = pace;
  }

  watchPowerActions(onShutdown: (node: string) => void): void {
    this.#onShutdown = onShutdown;
  }

  watchStores(onChange: (node: NodePlan) => Promise<void>): void {
    this.#onStoreChange = onChange;
  }

  /** Takes over the running containers of a previous Corral daemon, and clears the faults that it had injected. */
  async adopt(): Promise<void> {
    const { clusterDir, plan } = this.#options;
    const { publicKey, isNew: isNewKey } = ensureSshKey(clusterDir);
    this.#isDiscoveryUp = (await this.#discovery.inspect())?.State.Running === true;
    await Promise.all([...this.#nodes.values()].map((node) => node.recoverImageChange()));
    await Promise.all([...this.#nodes.values()].map((node) => node.syncMachineRule()));
    const running: DockerNode[] = [];
    for (const node of this.#nodes.values()) if (await node.isRunning()) running.push(node);
    const names = new Set(running.map((node) => node.plan.name));
    await Promise.all([...names].map((name) => this.#clientProxies.setServing(name, true)));
    await this.#links.clear(plan.nodes.filter((node) => names.has(node.name)));
    if (!isNewKey) return;
    await Promise.all(
      running.map((node) =>
        node.exec(['sh', '-c', 'cat > /etc/corral/authorized_keys'], publicKey),
      ),
    );
  }

  async close(remove: boolean): Promise<void> {
    this.#events?.close();
    await this.#clientProxies.close();
    // Wait for the network and the containers that are being created. Otherwise they could appear after the
    // cleanup has finished.
    await this.#network?.catch(() => undefined);
    await Promise.all([...this.#nodes.values()].map((node) => node.abortStart()));
    await this.#imageSharer.close();
    await this.#discovery.waitForCreation();
    if (remove) await destroyCluster(this.#options.engine, this.#options.key);
    else await this.discovery.stop();
  }

  /**
   * Updates the DNS records on all nodes. Failures are only logged, because one broken node must not prevent
   * adding or removing another. The broken node gets the records at its next start. With `isRequired`, a failure
   * is thrown, because a program that gets an old address would seem to have cached it.
   */
  async #updateDnsRecords(isRequired: boolean): Promise<void> {
    await Promise.all(
      this.#plan.nodes.map(async ({ name: node }) =>
        this.#nodes
          .get(node)
          ?.updateDnsRecords()
          .catch((error: unknown) => {
            if (isRequired) throw error;
            this.#options.logger.warn('cannot update the DNS records of a node', {
              node,
              error: errorMessage(error),
            });
          }),
      ),
    );
  }

  #linkController(link: DirectedLink): ClientProxies | DockerLinks {
    return this.#clientProxies.isClientLink(link) ? this.#clientProxies : this.#links;
  }

  #createTunnel(node: string): PortTunnel {
    const { engine, key } = this.#options;
    return new PortTunnel((script, stdin, stdout) =>
      execStreaming(
        engine.docker.getContainer(resourceName(key, node)),
        [leafCgroupWrapper, ...tunnelWrapper, '/usr/bin/node', '--eval', script],
        { stdin, stdout, stderr: new PassThrough().resume() },
        { environment: {}, cwd: '/', tty: false },
      ),
    );
  }

  async #startDiscovery(waitsForDebugger = false): Promise<void> {
    await this.#discovery.start({ waitsForDebugger });
    this.#isDiscoveryUp = true;
  }

  /**
   * Reapplies a node's link rules after it reboots or the Docker daemon restarts, because both
   * clear them. Also starts the nodes that a Docker restart left down.
   */
  #watchEvents(): { close(): void } {
    const { engine, key, clock, logger } = this.#options;
    const setProxyState = (node: string, isUp: boolean): void => {
      this.#clientProxies.setServing(node, isUp).catch((error: unknown) => {
        logger.warn('cannot open the client proxy of a node', {
          node,
          error: errorMessage(error),
        });
      });
    };
    const onStart = (node: string): void => {
      setProxyState(node, true);
      this.#links.reapply(node).catch((error: unknown) => {
        logger.warn('cannot apply the link rules of a restarted node', {
          node,
          error: errorMessage(error),
        });
      });
    };
    const onReconnect = (): void => {
      for (const [node, handle] of this.#nodes) {
        // Look the node up again, because it may be replaced or removed while its restart is queued.
        const restart = async (): Promise<void> => this.#nodes.get(node)?.recoverMissedRestart();
        this.#scheduleStart(handle.plan, restart).catch((error: unknown) => {
          logger.warn('cannot restart a node that stopped with the Docker daemon', {
            node,
            error: errorMessage(error),
          });
        });
      }
    };
    const invalidateState = (node: string): void => this.#nodes.get(node)?.stateCache.invalidate();
    return watchContainerEvents(engine, key, clock, {
      onStart,
      onExit: (node) => {
        invalidateState(node);
        setProxyState(node, false);
      },
      onPause: invalidateState,
      onShutdown: (node) => this.#onShutdown(node),
      onReconnect,
    });
  }

  #ensureNetwork(): Promise<void> {
    const { engine, key, plan } = this.#options;
    this.#network ??= ensureNetwork(engine, key, plan);
    this.#network.catch(() => (this.#network = undefined));
    return this.#network;
  }

  #findImage(): Promise<string> {
    this.#image ??= this.#resolveImage();
    this.#image.catch(() => (this.#image = undefined));
    return this.#image;
  }

  async #resolveImage(): Promise<string> {
    const { engine, image } = this.#options;
    const reference = image ?? (await findNodeImage(engine));
    if (reference !== undefined) return reference;
    throw new ClusterError('E_IMAGE_MISSING', 'the node image is not on this machine', {
      remedies: ['corral image build node', 'corral image load FILE.tar'],
    });
  }
}
