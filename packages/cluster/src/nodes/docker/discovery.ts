// The discovery service as a container: under the name of the public one, over TLS with a certificate
// of the cluster's own CA, so that a cloud-config with the public address boots as it is.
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
  /** Resolves when the cluster's network is there. */
  readonly network: () => Promise<void>;
  /** The cluster's folder. */
  readonly folder: string;
  readonly clock: Clock;
};

const plainPort = 80;

type Made = {
  readonly authority: string;
  /** Resolves when the container is there. */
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

  /** The certificate of the cluster's CA, which nodes trust; the container that carries it may still come. */
  async authority(): Promise<string> {
    return (await this.#current()).authority;
  }

  #current(): Promise<Made> {
    this.#made ??= this.#make();
    this.#made.catch(() => (this.#made = undefined));
    return this.#made;
  }

  /** Makes the container with a new CA, or takes the CA of the one that is there. */
  async #make(): Promise<Made> {
    const { engine, plan, clock } = this.#options;
    const there = await this.look();
    // One that never ran may have been left without its certificate.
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

  /** Resolves when nothing of it is being made. */
  async made(): Promise<void> {
    await this.#made?.then(({ isThere }) => isThere).catch(() => undefined);
  }

  /** Resolves when it answers. */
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
      // The engine would start it again for ever.
      if (state?.Running !== true || state.Restarting) throw await this.#died();
      return undefined;
    };
    const what = 'the discovery service to respond';
    await poll(answers, { clock, what, timeoutMs: bootLimitMs, intervalMs: 20 });
  }

  async #died(): Promise<ClusterError> {
    const container = this.#options.engine.docker.getContainer(this.containerName);
    const log = await container.logs({ stdout: true, stderr: true, tail: 3 });
    // Without a terminal each piece has a head of eight bytes.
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

/** It is no node: it comes up with its cluster. */
function discoveryError(what: string, error: unknown): ClusterError {
  return nodeError('the discovery service', what, error);
}
