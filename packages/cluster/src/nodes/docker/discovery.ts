// Runs the discovery service in a container. It uses the public service's host name and a TLS
// certificate from the cluster's CA, so a cloud-config with the public discovery URL boots
// unchanged.
import { join } from 'node:path';
import type Docker from 'dockerode';
import { createContainer, statusOf } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { ClusterError, issueCertificates, poll } from '@corral/kit';
import type { Certificate, Clock } from '@corral/kit';
import { clusterNetwork } from '../../model/plan/addresses.js';
import { publicHost } from '../../model/plan/discovery-url.js';
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import { ask } from '../../model/ask-stores/ask.js';
import { bootLimitMs } from '../../model/runtime/time-limit.js';
import { authorityLabel, clusterLabels, engineName } from './engine/labels.js';
import type { ClusterKey } from './engine/labels.js';
import { MountedFolders } from './container/mounted.js';
import { nodeError, removeContainer } from './engine/removal.js';

export type DockerDiscoveryOptions = {
  readonly engine: Engine;
  readonly key: ClusterKey;
  readonly plan: ClusterPlan;
  readonly image: () => Promise<string>;
  /** Resolves once the cluster's network exists. */
  readonly network: () => Promise<void>;
  readonly folder: string;
  readonly clock: Clock;
};

const plainPort = 80;

type Made = {
  readonly authority: string;
  /** Resolves once the container exists. */
  readonly isThere: Promise<void>;
};

export class DockerDiscovery {
  readonly containerName: string;
  readonly devFolder: string;
  readonly #options: DockerDiscoveryOptions;
  readonly #folders: MountedFolders;
  #made: Promise<Made> | undefined;

  constructor(options: DockerDiscoveryOptions) {
    this.#options = options;
    this.containerName = engineName(options.key, 'discovery');
    this.#folders = new MountedFolders(join(options.folder, 'discovery'));
    this.devFolder = this.#folders.dev;
  }

  /**
   * Returns the certificate of the cluster's CA, which the nodes trust. Does not wait until the
   * container has been created.
   */
  async authority(): Promise<string> {
    return (await this.#current()).authority;
  }

  #current(): Promise<Made> {
    this.#made ??= this.#make();
    this.#made.catch(() => (this.#made = undefined));
    return this.#made;
  }

  /** Starts creating the container with a new CA, or reuses the CA of the existing container. */
  async #make(): Promise<Made> {
    const { engine, plan, clock } = this.#options;
    const there = await this.look();
    // A container that never ran may have been left without its certificate, so replace it.
    if (there?.State.Status === 'created') await removeContainer(engine, this.containerName);
    else if (there !== undefined) {
      return { authority: there.Config.Labels[authorityLabel] ?? '', isThere: Promise.resolve() };
    }
    const { authority, server } = issueCertificates({
      authorityName: `Corral ${plan.name}`,
      hosts: [publicHost],
      now: clock.wallTime(),
    });
    const isThere = this.#create(authority, server);
    isThere.catch(() => (this.#made = undefined));
    return { authority, isThere };
  }

  async #create(authority: string, server: Certificate): Promise<void> {
    const { engine, network } = this.#options;
    try {
      this.#folders.make();
      await this.#folders.give([
        { path: '/etc/corral/discovery.crt', text: server.cert },
        { path: '/etc/corral/discovery.key', text: server.key, mode: 0o600 },
      ]);
      const options = await this.#containerOptions(authority);
      await network();
      await createContainer(engine, options);
    } catch (error) {
      await removeContainer(engine, this.containerName);
      throw discoveryError('created', error);
    }
  }

  /** Waits until a container creation in progress has succeeded or failed. */
  async made(): Promise<void> {
    await this.#made?.then(({ isThere }) => isThere).catch(() => undefined);
  }

  /** Starts the container, and resolves once the service passes its health check. */
  async start(): Promise<void> {
    const { engine, plan, network, clock } = this.#options;
    await Promise.all([network(), this.#current().then(({ isThere }) => isThere)]);
    this.#folders.make();
    await engine.docker
      .getContainer(this.containerName)
      .start()
      .catch((error: unknown) => {
        if (statusOf(error) !== 304) throw discoveryError('started', error);
      });
    const health = `http://127.0.0.1:${plan.discoveryPort}/health`;
    const answers = async (): Promise<true | undefined> => {
      if ((await ask(health))?.status === 200) return true;
      const state = (await this.look())?.State;
      // Fail now, because Docker would restart a crashing container forever.
      if (state?.Running !== true || state.Restarting) throw await this.#died();
      return undefined;
    };
    const what = 'the discovery service to respond';
    await poll(answers, { clock, what, timeoutMs: bootLimitMs, intervalMs: 20 });
  }

  async #died(): Promise<ClusterError> {
    const container = this.#options.engine.docker.getContainer(this.containerName);
    const log = await container.logs({ stdout: true, stderr: true, tail: 3 });
    // Without a TTY, Docker prefixes each log frame with an 8-byte header. Strip it.
    const lines = log
      .toString('utf8')
      .split('\n')
      .map((line) => line.replace(/^[^]{7}./, ''));
    return new ClusterError('E_FAILED', 'the discovery service exited during startup', {
      details: { container: this.containerName, log: lines.filter((line) => line !== '') },
      remedies: [`docker logs ${this.containerName}`],
    });
  }

  async stop(): Promise<void> {
    await this.#options.engine.docker
      .getContainer(this.containerName)
      .stop({ t: 5 })
      .catch((error: unknown) => {
        if (![304, 404].includes(statusOf(error) ?? 0)) {
          throw discoveryError('stopped', error);
        }
      });
  }

  async look(): Promise<Docker.ContainerInspectInfo | undefined> {
    try {
      return await this.#options.engine.docker.getContainer(this.containerName).inspect();
    } catch (error) {
      if (statusOf(error) === 404) return undefined;
      throw discoveryError('inspected', error);
    }
  }

  async #containerOptions(authority: string): Promise<Docker.ContainerCreateOptions> {
    const { key, plan, image } = this.#options;
    const network = engineName(key, undefined);
    const tokens = [...new Set([plan.token, ...plan.publicTokens])];
    return {
      name: this.containerName,
      Image: await image(),
      Labels: { ...clusterLabels(key), [authorityLabel]: authority },
      Entrypoint: ['/bin/sh', '-c', '. /usr/lib/corral/take-given; exec "$0" "$@"'],
      Cmd: [
        '/usr/bin/discovery-service',
        '--addr',
        '0.0.0.0:443',
        '--plain-addr',
        `0.0.0.0:${plainPort}`,
        '--cert-file',
        '/etc/corral/discovery.crt',
        '--key-file',
        '/etc/corral/discovery.key',
        '--data-dir',
        '/var/lib/discovery',
        ...tokens.flatMap((token) => ['--token', `${token}=${plan.size}`]),
      ],
      StopSignal: 'SIGTERM',
      ExposedPorts: { [`${plainPort}/tcp`]: {} },
      HostConfig: {
        NetworkMode: network,
        RestartPolicy: { Name: 'unless-stopped' },
        Mounts: this.#folders.mounts,
        PortBindings: {
          [`${plainPort}/tcp`]: [{ HostIp: '127.0.0.1', HostPort: String(plan.discoveryPort) }],
        },
      },
      NetworkingConfig: {
        EndpointsConfig: {
          [network]: {
            IPAMConfig: { IPv4Address: clusterNetwork(plan.number).discovery },
            Aliases: [publicHost],
          },
        },
      },
    };
  }
}

/** Builds the same errors as for a node, although the service is not one and only starts with its cluster. */
function discoveryError(what: string, error: unknown): ClusterError {
  return nodeError('the discovery service', what, error);
}
