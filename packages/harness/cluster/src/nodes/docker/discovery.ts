// Runs the discovery service in a container. It uses the public service's host name and a TLS
// certificate from the cluster's CA, so a cloud-config with the public discovery URL boots
// unchanged.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type Docker from 'dockerode';
import { createContainer, engineStatusCode } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { ClusterError, issueCertificates, poll, shellQuote } from '@corral/kit';
import type { Certificate, Clock } from '@corral/kit';
import { crashSearchLineCount, findCrash } from '../../model/logs/crash.js';
import { clusterNetwork } from '../../model/plan/addresses.js';
import { publicHost } from '../../model/plan/discovery-url.js';
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import { httpProbe } from '../../model/store-adapters/http-probe.js';
import { suggestRecreate, planToSpec } from '../../model/planner/up-command.js';
import {
  discoveryArgs,
  discoveryDataDir,
  discoveryReplacementVariables,
  discoveryVariables,
  replacementReadiness,
} from '../../model/store-settings/discovery-command.js';
import { replacementCommand } from '../../model/installation/store-command.js';
import { bootTimeoutMs } from '../../model/runtime/boot-timeout.js';
import {
  caCertLabel,
  clusterFilter,
  clusterLabels,
  nodeLabel,
  resourceName,
} from './engine/labels.js';
import type { ClusterKey } from './engine/labels.js';
import { limitedLogConfig } from './engine/log-config.js';
import { waitForFreePorts } from './forwarded-ports.js';
import { MountedDirs, mountPoints } from './container/mounted-dirs.js';
import { leafCgroupWrapper } from './container/node-container.js';
import { listDiscoveryVolumes, toVolumeMount } from './container/node-volumes.js';
import { createPodmanVolumes } from './container/podman.js';
import { execInContainer } from './exec/exec.js';
import { toNodeError, removeContainer } from './engine/removal.js';

type DockerDiscoveryOptions = {
  readonly engine: Engine;
  readonly key: ClusterKey;
  readonly plan: ClusterPlan;
  readonly image: () => Promise<string>;
  readonly ensureNetwork: () => Promise<void>;
  readonly clusterDir: string;
  readonly clock: Clock;
};

const httpPort = 80;
/**
 * The shell file that exports the discovery service's options. It is in the directory for development code. A
 * file is needed because a container's environment cannot change after its creation.
 */
const optionsFile = 'options.sh';
const optionsPath = `${mountPoints.dev}/${optionsFile}`;
const entryScript = `. /usr/lib/corral/take-given; [ ! -e ${optionsPath} ] || . ${optionsPath}; exec "$0" "$@"`;

const [certFile, keyFile] = ['/etc/corral/discovery.crt', '/etc/corral/discovery.key'];
/** Serves TLS for a program from `--replace`. The shell remains PID 1, which ignores a signal without a handler. */
const replacementScript = `mkdir -p "$DISC_DATA_DIR"; trap exit TERM
socat OPENSSL-LISTEN:443,fork,reuseaddr,verify=0,cert=${certFile},key=${keyFile} TCP:127.0.0.1:${httpPort} &
"$0" "$@" & wait $!`;

type ContainerCreation = {
  readonly caCert: string;
  readonly created: Promise<void>;
};

export class DockerDiscovery {
  readonly containerName: string;
  readonly devDir: string;
  readonly #options: DockerDiscoveryOptions;
  readonly #mountedDirs: MountedDirs;
  #creation: Promise<ContainerCreation> | undefined;
  #serviceOptions: ClusterPlan['discoveryOptions'];

  constructor(options: DockerDiscoveryOptions) {
    this.#options = options;
    this.containerName = resourceName(options.key, 'discovery');
    this.#mountedDirs = new MountedDirs(join(options.clusterDir, 'discovery'), options.plan);
    this.devDir = this.#mountedDirs.dev;
    this.#serviceOptions = options.plan.discoveryOptions;
  }

  async setOptions(options: ClusterPlan['discoveryOptions'] = {}): Promise<void> {
    const entrypoint = String((await this.inspect())?.Config.Entrypoint ?? entryScript);
    if (Object.keys(options).length > 0 && !entrypoint.includes(optionsPath)) {
      throw new ClusterError(
        'E_FAILED',
        'the discovery container is from an earlier release, and takes no options',
        {
          remedies: [
            suggestRecreate(planToSpec(this.#options.plan)),
            'remove the option with an empty value: --set NAME=',
          ],
        },
      );
    }
    this.#serviceOptions = options;
    const lines = Object.entries(discoveryVariables(options)).map(
      ([name, value]) => `export ${shellQuote(`${name}=${value}`)}\n`,
    );
    this.#mountedDirs.create();
    writeFileSync(join(this.devDir, optionsFile), lines.join(''));
  }

  /** Returns the certificate of the CA that the nodes trust. Does not wait until the container has been created. */
  async getCaCert(): Promise<string> {
    return (await this.#ensureCreation()).caCert;
  }

  #ensureCreation(): Promise<ContainerCreation> {
    this.#creation ??= this.#startCreation();
    this.#creation.catch(() => (this.#creation = undefined));
    return this.#creation;
  }

  /** Starts creating the container with a new CA, or reuses the CA of the existing container. */
  async #startCreation(): Promise<ContainerCreation> {
    const { engine, plan, clock } = this.#options;
    const existing = await this.inspect();
    // A container that never ran may have been left without its certificate, so replace it.
    if (existing?.State.Status === 'created') await removeContainer(engine, this.containerName);
    else if (existing !== undefined) {
      return { caCert: existing.Config.Labels[caCertLabel] ?? '', created: Promise.resolve() };
    }
    const { authority: caCert, server: serverCert } = issueCertificates({
      authorityName: `Corral ${plan.name}`,
      hosts: [publicHost],
      now: clock.wallTime(),
    });
    const created = this.#create(caCert, serverCert);
    created.catch(() => (this.#creation = undefined));
    return { caCert, created };
  }

  async #create(caCert: string, serverCert: Certificate): Promise<void> {
    const { engine, ensureNetwork } = this.#options;
    try {
      this.#mountedDirs.create();
      await this.#mountedDirs.writeInitialFiles([
        { path: certFile, text: serverCert.cert },
        { path: keyFile, text: serverCert.key, mode: 0o600 },
      ]);
      const options = await this.#containerOptions(caCert);
      if (engine.isPodman) await createPodmanVolumes(engine, options);
      await ensureNetwork();
      await this.#mountedDirs.syncAll(await createContainer(engine, options));
    } catch (error) {
      await removeContainer(engine, this.containerName);
      throw discoveryError('created', error);
    }
  }

  async waitForCreation(): Promise<void> {
    await this.#creation?.then(({ created }) => created).catch(() => undefined);
  }

  /** Resolves once the service passes its health check, which is skipped with `waitsForDebugger`. */
  async start({ waitsForDebugger = false } = {}): Promise<void> {
    const { engine, plan, ensureNetwork, clock } = this.#options;
    await Promise.all([ensureNetwork(), this.#ensureCreation().then(({ created }) => created)]);
    const status = (await this.inspect())?.State.Status;
    if (plan.isEngineInVm === true && status === 'exited')
      await waitForFreePorts('the discovery service', [plan.discoveryPort], clock);
    this.#mountedDirs.create();
    if (this.#serviceOptions !== undefined) await this.setOptions(this.#serviceOptions);
    const container = engine.docker.getContainer(this.containerName);
    await this.#mountedDirs
      .syncDev(container)
      .then(() => (status === 'paused' ? container.unpause() : container.start()))
      .catch((error: unknown) => {
        if (engineStatusCode(error) !== 304) throw discoveryError('started', error);
      });
    if (waitsForDebugger) return;
    const readiness =
      plan.replace?.['discovery-service'] === undefined
        ? {
            url: `http://127.0.0.1:${plan.discoveryPort}/health`,
            what: 'the discovery service to respond',
            timeoutMs: bootTimeoutMs,
          }
        : replacementReadiness(plan);
    const checkHealth = async (): Promise<true | undefined> => {
      if ((await httpProbe(readiness.url))?.status === 200) return true;
      const state = (await this.inspect())?.State;
      // Do not wait for a container that has exited, because Docker restarts a crashing container
      // forever.
      if (state?.Running !== true || state.Restarting) throw await this.#startupError();
      return undefined;
    };
    await poll(checkHealth, { ...readiness, clock, intervalMs: 20 });
  }

  /** Whether the service is down or paused. If its container was removed, the next start creates a new one. */
  async needsStart(): Promise<boolean> {
    const info = await this.inspect();
    if (info === undefined) this.#creation = undefined;
    return info?.State.Status !== 'running';
  }

  async #startupError(): Promise<ClusterError> {
    const container = this.#options.engine.docker.getContainer(this.containerName);
    const log = await container.logs({ stdout: true, stderr: true, tail: crashSearchLineCount });
    // Without a TTY, Docker prefixes each log frame with an 8-byte header. Strip it.
    const lines = log
      .toString('utf8')
      .split('\n')
      .map((line) => line.replace(/^[^]{7}./, ''))
      .filter((line) => line !== '');
    return new ClusterError('E_FAILED', 'the discovery service exited during startup', {
      details: { container: this.containerName, log: findCrash(lines) ?? lines.slice(-3) },
      remedies: [`docker logs ${this.containerName}`],
    });
  }

  async stop(): Promise<void> {
    await this.#pinNameOnOldNodes();
    await this.#options.engine.docker
      .getContainer(this.containerName)
      .stop({ t: 5 })
      .catch((error: unknown) => {
        if (![304, 404].includes(engineStatusCode(error) ?? 0)) {
          throw discoveryError('stopped', error);
        }
      });
  }

  /**
   * Adds the discovery host name to /etc/hosts on running nodes from an earlier release. Such nodes have no
   * DNS forwarder, so they would otherwise reach the real public service while the discovery container is
   * down. Errors are ignored, because a node may be shutting down.
   */
  async #pinNameOnOldNodes(): Promise<void> {
    const { engine, key, plan } = this.#options;
    const filters = { label: [...clusterFilter(key).label, nodeLabel], status: ['running'] };
    const nodes = await engine.docker
      .listContainers({ filters: JSON.stringify(filters) })
      .catch(() => []);
    const script = `[ -e /usr/lib/corral/resolver ] || grep -qF ${publicHost} /etc/hosts ||
      printf '\\n%s\\n' '${clusterNetwork(plan).discovery} ${publicHost}' >>/etc/hosts`;
    await Promise.allSettled(
      nodes.map(({ Id }) => execInContainer(engine, Id, [leafCgroupWrapper, 'sh', '-c', script])),
    );
  }

  async inspect(): Promise<Docker.ContainerInspectInfo | undefined> {
    try {
      return await this.#options.engine.docker.getContainer(this.containerName).inspect();
    } catch (error) {
      if (engineStatusCode(error) === 404) return undefined;
      throw discoveryError('inspected', error);
    }
  }

  async #containerOptions(caCert: string): Promise<Docker.ContainerCreateOptions> {
    const { key, plan, image } = this.#options;
    const networkName = resourceName(key, undefined);
    return {
      name: this.containerName,
      Image: await image(),
      Labels: { ...clusterLabels(key), [caCertLabel]: caCert },
      Entrypoint: ['/bin/sh', '-c', entryScript],
      ...chooseProgram(plan),
      StopSignal: 'SIGTERM',
      ExposedPorts: { [`${httpPort}/tcp`]: {} },
      HostConfig: {
        NetworkMode: networkName,
        RestartPolicy: { Name: 'unless-stopped' },
        LogConfig: limitedLogConfig,
        Mounts: [
          ...this.#mountedDirs.mounts,
          ...listDiscoveryVolumes(key, plan).map((volume) =>
            toVolumeMount(volume, clusterLabels(key)),
          ),
        ],
        PortBindings: {
          [`${httpPort}/tcp`]: [{ HostIp: '127.0.0.1', HostPort: String(plan.discoveryPort) }],
        },
      },
      NetworkingConfig: {
        EndpointsConfig: {
          [networkName]: {
            IPAMConfig: { IPv4Address: clusterNetwork(plan).discovery },
            Aliases: [publicHost],
          },
        },
      },
    };
  }
}

function chooseProgram(plan: ClusterPlan): Pick<Docker.ContainerCreateOptions, 'Cmd' | 'Env'> {
  const plainAddress = `0.0.0.0:${httpPort}`;
  if (plan.replace?.['discovery-service'] === undefined) {
    const args = discoveryArgs(plan, '0.0.0.0:443', discoveryDataDir);
    const tlsArgs = ['--cert-file', certFile, '--key-file', keyFile];
    return {
      Cmd: ['/usr/bin/discovery-service', ...args, '--plain-addr', plainAddress, ...tlsArgs],
    };
  }
  const variables = discoveryReplacementVariables(plan, plainAddress, `http://${publicHost}`);
  return {
    Cmd: ['/bin/sh', '-c', replacementScript, ...replacementCommand('docker', 'discovery-service')],
    Env: Object.entries(variables).map((entry) => entry.join('=')),
  };
}

function discoveryError(action: string, error: unknown): ClusterError {
  return toNodeError('the discovery service', action, error);
}
