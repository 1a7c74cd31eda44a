// Runs a process cluster's discovery service. Also runs a proxy that lets the nodes reach it as
// discovery.etcd.io, with a certificate from the cluster's CA.
import { existsSync, writeFileSync } from 'node:fs';
import type { RequestListener } from 'node:http';
import { join } from 'node:path';
import { startDiscoveryService } from '@corral/discovery-service';
import { readServiceConfig } from '@corral/discovery-service/options';
import { ClusterError, backoff, errorFields, issueCertificates } from '@corral/kit';
import type { Clock, Logger, Prng } from '@corral/kit';
import { codePath, discoveryDevDir } from '../../../model/installation/code-files.js';
import { nodeAddress } from '../../../model/plan/addresses.js';
import { publicHost } from '../../../model/plan/discovery-url.js';
import type { ClusterPlan } from '../../../model/plan/cluster-plan.js';
import type { DiscoveryHandle, InspectorAccess } from '../../../model/runtime/runtime.js';
import {
  discoveryArgs,
  discoveryVariables,
} from '../../../model/store-settings/discovery-command.js';
import { caCertPath } from '../environment/node-environment.js';
import { hostInspectorAccess } from '../../host/inspector-access.js';
import { requireDiscoveryPort } from '../../host/preflight.js';
import { startDiscoveryProxy } from './discovery-proxy.js';
import type { DiscoveryProxy } from './discovery-proxy.js';
import { startServiceProcess } from './service-process.js';
import type { DiscoveryService } from './service-process.js';
import { startReplacement } from './replacement-process.js';
import type { ReplacementHost } from './replacement-process.js';

type ClusterDiscoveryOptions = ReplacementHost & {
  readonly plan: ClusterPlan;
  readonly clusterDir: string;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly logger: Logger;
  readonly pid: number;
};

const dataDirName = 'discovery';
const program = 'discovery-service';
/** The last octet of the loopback address for the discovery service's inspector. No node has this number. */
const inspectorAddressOctet = 250;
const restartDelays = { firstMs: 1_000, maxMs: 10_000 };

const respondDown: RequestListener = (_request, response) =>
  void response.writeHead(502).end('the discovery service is down\n');

export class ClusterDiscovery implements DiscoveryHandle {
  /**
   * Whether the nodes may start before the discovery service, which saves time. This is true for a new
   * cluster whose nodes use the discovery proxy, because the proxy holds their requests until the service is
   * ready. In other clusters the service starts first: it may take or free space on a full disk, and starting
   * it later would delay the handling of a member that exits at once.
   */
  readonly canStartAfterNodes: boolean;
  readonly inspectorAccess: InspectorAccess | undefined;
  readonly #options: ClusterDiscoveryOptions;
  #service: DiscoveryService | undefined;
  #publicProxy: DiscoveryProxy | undefined;
  #serviceOptions: ClusterPlan['discoveryOptions'];
  #startCount = 0;
  #starting: Promise<void> | undefined;
  #restarting: Promise<void> | undefined;
  #restartDelays = backoff(restartDelays);
  /**
   * Cancels the automatic restarts after a crash. It stays aborted from the beginning of `stop` until the
   * next `start`.
   */
  #stopController = new AbortController();
  /** The proxy keeps its port across restarts, because the nodes are already configured with it. */
  #proxyPort = 0;
  /**
   * The certificates are kept across restarts, because a node that waits for the service has already read the
   * CA.
   */
  #certificates: ReturnType<typeof issueCertificates> | undefined;

  constructor(options: ClusterDiscoveryOptions) {
    this.#options = options;
    const { plan, clusterDir } = options;
    this.#serviceOptions = plan.discoveryOptions;
    const usesProxy = (plan.portBlock ?? plan.etcd ?? plan.replace?.[program]) === undefined;
    this.canStartAfterNodes = usesProxy && !existsSync(join(clusterDir, dataDirName));
    if (plan.portBlock === undefined)
      this.inspectorAccess = hostInspectorAccess(
        nodeAddress('process', plan.number, inspectorAddressOctet),
      );
  }

  get devDir(): string {
    return discoveryDevDir(this.#options.clusterDir, 'process');
  }

  /**
   * The service's URL. It is undefined while the service is stopped, but stays set during a restart after a
   * crash.
   */
  get url(): string | undefined {
    return this.#service?.url;
  }

  get proxyAddress(): string {
    return `127.0.0.1:${this.#proxyPort}`;
  }

  setOptions(options: ClusterPlan['discoveryOptions']): Promise<void> {
    this.#serviceOptions = options;
    return Promise.resolve();
  }

  start(): Promise<void> {
    if (this.#stopController.signal.aborted) this.#stopController = new AbortController();
    this.#restartDelays = backoff(restartDelays);
    this.#starting = this.#start();
    return this.#starting;
  }

  /** Opens the proxy, whose port and certificate the nodes need. */
  prepare(): Promise<void> {
    this.#starting = this.#openProxy();
    return this.#starting;
  }

  async #openProxy(): Promise<void> {
    if (this.#publicProxy !== undefined) return;
    const { plan, clusterDir, clock } = this.#options;
    await requireDiscoveryPort('127.0.0.1', plan.discoveryPort);
    this.#certificates ??= issueCertificates({
      authorityName: `Corral ${plan.name}`,
      hosts: [publicHost],
      now: clock.wallTime(),
    });
    const { authority: caCert, server: certificate } = this.#certificates;
    writeFileSync(caCertPath(clusterDir), caCert, { mode: 0o644 });
    this.#publicProxy = await startDiscoveryProxy({
      certificate,
      port: this.#proxyPort,
      whenReady: () => this.#starting,
      handle: (request, response) => (this.#service?.handle ?? respondDown)(request, response),
    });
    this.#proxyPort = this.#publicProxy.port;
  }

  async #start(): Promise<void> {
    await this.#openProxy();
    this.#service ??= await this.#startService();
  }

  async #startService(): Promise<DiscoveryService> {
    const { plan, clusterDir, clock, prng, logger, pid } = this.#options;
    const listen = { host: '127.0.0.1', port: plan.discoveryPort };
    const address = `${listen.host}:${listen.port}`;
    // Use the local address as `--host`. Unlike the public host name, it also works without the discovery
    // proxy.
    const args = [
      ...discoveryArgs(plan, address, join(clusterDir, dataDirName)),
      '--host',
      `http://${address}`,
    ];
    const environment = discoveryVariables(this.#serviceOptions);
    const onFatal = (error: unknown): void => {
      this.#logFailure(error);
      this.#restarting ??= this.#restart().finally(() => (this.#restarting = undefined));
    };
    const serviceOptions = { environment, listen, clock, onFatal };
    if (plan.replace?.[program] !== undefined)
      return startReplacement(this.#options, plan, serviceOptions);
    const file = codePath(this.devDir, program);
    if (existsSync(file)) return startServiceProcess(file, args, serviceOptions);
    const config = readServiceConfig(args, environment);
    if (config === undefined)
      throw new ClusterError('E_FAILED', `${program} only printed its help`);
    return startDiscoveryService({
      ...config,
      clock,
      // Fork a different PRNG for each start, so that the service gets a new session. With the old
      // one, its requests would be mistaken for retries.
      prng: prng.fork(`discovery ${this.#startCount++}`),
      logger: logger.child({ part: 'discovery' }),
      pid,
      onFatal,
    });
  }

  /** Replaces a service that has crashed, as Docker does in a container cluster. Retries until `stop`. */
  async #restart(): Promise<void> {
    const { signal } = this.#stopController;
    await this.#starting?.catch(() => undefined);
    const crashed = this.#service;
    if (crashed === undefined) return;
    this.#service = { url: crashed.url, handle: respondDown, close: () => Promise.resolve() };
    await crashed.close().catch((error: unknown) => this.#logFailure(error));
    for (;;) {
      try {
        await this.#options.clock.sleep(this.#restartDelays.next(), { signal });
        this.#service = await this.#startService();
        return;
      } catch (error) {
        if (signal.aborted) return;
        this.#logFailure(error);
      }
    }
  }

  #logFailure(error: unknown): void {
    this.#options.logger.error('the discovery service failed', errorFields(error));
  }

  /**
   * Stops the service and its proxy. First waits for a start in progress, which could otherwise write to a
   * directory that has been removed.
   */
  async stop(): Promise<void> {
    this.#stopController.abort();
    await this.#starting?.catch(() => undefined);
    await this.#restarting;
    const publicProxy = this.#publicProxy;
    const service = this.#service;
    this.#publicProxy = undefined;
    this.#service = undefined;
    await publicProxy?.close();
    await service?.close();
  }
}
