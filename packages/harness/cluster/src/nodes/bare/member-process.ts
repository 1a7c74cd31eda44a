// Runs the etcd process of a bare node, from one start to its exit. The process is killed when the daemon
// exits, even if the process is paused.
import type { ChildProcess } from 'node:child_process';
import { closeSync, mkdirSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { dialPortsVariable, formatDialPorts, spawnGuarded } from '@corral/kit';
import { mapPeersToRelays } from '../../model/plan/bare-ports.js';
import { isResponding } from '../../model/store-adapters/http-probe.js';
import { storeSettings } from '../../model/store-settings/store-settings.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';
import { nodeUrls } from '../../model/store-settings/store-urls.js';
import { clientProxyUrls } from '../client-proxy/proxy-plan.js';
import { mapEnvironment, resolveExecutable } from '../process/environment/mapping.js';
import { nodeMarkerVariable } from '../process/environment/node-environment.js';
import type { ProcessNodeOptions } from '../process/node-options.js';

export type BareNodeOptions = ProcessNodeOptions & { readonly portBlock: number };

const pollIntervalMs = 20;

export class MemberProcess {
  /** Resolves when the process has exited. */
  readonly exited: Promise<void>;
  /** Resolves when the member serves clients, or has exited. */
  readonly started: Promise<void>;
  readonly #child: ChildProcess;
  #exitReason: string | undefined;

  /** `nodeOptions` are passed to Node.js if the member is Corral's etcd. */
  constructor(options: BareNodeOptions, nodeOptions: readonly string[]) {
    const { plan, root, logDir } = options;
    for (const dir of [root, logDir]) mkdirSync(dir, { recursive: true });
    const ready: PromiseWithResolvers<void> = Promise.withResolvers();
    const log = openSync(join(logDir, `${storeUnit}.log`), 'a');
    try {
      this.#child = spawnGuarded(buildCommand(options, nodeOptions), log, {
        cwd: root,
        env: buildEnvironment(options),
        onReady: ready.resolve,
      });
    } finally {
      closeSync(log);
    }
    this.exited = new Promise<string>((resolve) => {
      this.#child.on('error', ({ message }) => resolve(message));
      this.#child.once('exit', (code, signal) =>
        resolve(code === null ? `killed by ${signal}` : `exit code ${code}`),
      );
    }).then((reason) => {
      this.#exitReason = reason;
    });
    const serving = plan.etcd === undefined ? ready.promise : this.#waitForResponse(options);
    this.started = Promise.race([serving, this.exited]);
  }

  /** How the process ended, such as "exit code 1". Undefined while the process runs. */
  get exitReason(): string | undefined {
    return this.#exitReason;
  }

  get pid(): number | undefined {
    return this.#exitReason === undefined ? this.#child.pid : undefined;
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }

  /**
   * Polls the member until it responds or exits. Real etcd needs this, because it reports readiness only to
   * systemd.
   */
  async #waitForResponse({ node, clock }: BareNodeOptions): Promise<void> {
    const [url = ''] = nodeUrls(node).client;
    while (this.#exitReason === undefined && !(await isResponding(url)))
      await clock.sleep(pollIntervalMs);
  }
}

function buildCommand(
  { plan, root, programs, nodeBinary }: BareNodeOptions,
  nodeOptions: readonly string[],
): readonly string[] {
  if (plan.etcd !== undefined) return [plan.etcd.file];
  const path = '/usr/bin/etcd2';
  const { file = path, words = [] } =
    resolveExecutable(path, root, programs, nodeBinary, nodeOptions) ?? {};
  return [file, ...words];
}

function buildEnvironment(options: BareNodeOptions): Record<string, string> {
  const { plan, node, root, portBlock, clusterDir, hostPath } = options;
  const settings = { ...Object.fromEntries(storeSettings(node).variables), ...node.store };
  return {
    ...mapEnvironment(settings, { address: node.address, root }),
    // Do not map these variables, because their paths already refer to the host.
    ...node.environment,
    // Advertise the client proxy's URLs, so that clients that read the member list do not bypass the proxy.
    ETCD_ADVERTISE_CLIENT_URLS: clientProxyUrls(plan, node).join(),
    PATH: hostPath,
    // Run in UTC, because etcd 3.4 logs some timestamps without a time zone.
    TZ: 'UTC',
    [dialPortsVariable]: formatDialPorts(mapPeersToRelays(portBlock, node.number)),
    [nodeMarkerVariable]: `${clusterDir}#${node.name}`,
  };
}
