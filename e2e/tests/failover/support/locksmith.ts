// Machines that run locksmithd and record their own shutdowns and boots, and the steps of their stories.
import type { EtcdClient } from '@corral/etcd-client';
import { errorMessage, poll, systemClock } from '@corral/kit';
import type { Cluster } from 'corral/vitest';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { createClient } from '../../../support/helpers.js';
import { runScript, signalTemplate, unitRuntime } from './machines.js';

export const lockDir = '/coreos.com/updateengine/rebootlock';
/** What locksmithd logs when other machines hold all slots. */
export const lockIsFull = 'Failed to acquire lock: semaphore is at 0';

type MachineOptions = {
  readonly strategy?: 'etcd-lock' | 'reboot' | 'best-effort' | 'off';
  readonly locksmith?: Readonly<Record<string, string>>;
  /** Puts lossy-proxy.js between locksmithd and etcd. */
  readonly losesWrites?: boolean;
};

/** The time from the start of a shutdown until the machine's etcd was ready again, by the nodes' common clock. */
type Downtime = { readonly node: string; readonly from: number; readonly until: number };

type BootRecord = { readonly event: string; readonly bootId: string; readonly time: number };

const recordScript = `#!/bin/sh
echo "machine $1 $(cat /proc/sys/kernel/random/boot_id) $(date +%s%3N)"
[ "$1" = up ] || [ ! -e /run/hang ] || exec sleep 3600
`;

/** Starts after etcd is ready and stops before it, so the recorded downtime includes that of etcd. */
const recordUnit = `[Unit]
After=etcd2.service
Before=locksmithd.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/opt/bin/record up
ExecStop=/opt/bin/record down
TimeoutStopSec=3600
`;

const proxyUnit = `[Unit]
Before=locksmithd.service
[Service]
ExecStart=/usr/bin/env node /opt/lossy-proxy.mjs $private_ipv4
`;

const overridesDir = '/opt/overrides';
const locksmithDropIn = `[Service]
RestartSec=1
Environment=TZ=UTC PATH=${overridesDir}:/run/corral/bin:/usr/bin:/bin
`;

/** A poll of a container runs a program in it, and a busy machine can take a minute to boot one. */
const pollOptions =
  unitRuntime === 'docker'
    ? { timeoutMs: 180_000, intervalMs: 300, intervalMaxMs: 1_000 }
    : { timeoutMs: 60_000, intervalMs: 100, intervalMaxMs: 400 };

export function machineConfig({
  strategy = 'etcd-lock',
  locksmith = {},
  losesWrites = false,
}: MachineOptions = {}): { readonly file: string; readonly text: string } {
  const proxy = {
    path: '/opt/lossy-proxy.mjs',
    content: readFileSync(join(import.meta.dirname, 'lossy-proxy.js'), 'utf8'),
  };
  const config = {
    write_files: [
      { path: '/opt/bin/record', permissions: '0755', content: recordScript },
      ...(losesWrites ? [proxy] : []),
    ],
    coreos: {
      update: { 'reboot-strategy': strategy },
      locksmith: { ...locksmith, ...(losesWrites && { endpoint: 'http://$private_ipv4:2479' }) },
      etcd2: {
        discovery: 'https://discovery.etcd.io/locksmith',
        'advertise-client-urls': 'http://$private_ipv4:2379',
        'initial-advertise-peer-urls': 'http://$private_ipv4:2380',
        'listen-client-urls': 'http://$private_ipv4:2379',
        'listen-peer-urls': 'http://$private_ipv4:2380',
      },
      units: [
        { name: 'etcd2.service', command: 'start' },
        { name: 'record.service', command: 'start', content: recordUnit },
        signalTemplate('locksmithd'),
        ...(losesWrites ? [{ name: 'proxy.service', command: 'start', content: proxyUnit }] : []),
        {
          name: 'locksmithd.service',
          'drop-ins': [{ name: 'test.conf', content: locksmithDropIn }],
        },
      ],
    },
  };
  // cloud-config uses YAML 1.1, in which `off` and `12:30` need quotes.
  const text = `#cloud-config\n${stringify(config, { version: '1.1', lineWidth: 0 })}`;
  return { file: 'locksmith.yaml', text };
}

export class Machines {
  readonly #cluster: Cluster;
  readonly etcd: EtcdClient;
  /** The number of records that each node had before this test. */
  readonly #earlierRecords = new Map<string, number>();

  private constructor(cluster: Cluster, etcd: EtcdClient) {
    this.#cluster = cluster;
    this.etcd = etcd;
  }

  /** The caller closes `etcd`. */
  static async observe(cluster: Cluster): Promise<Machines> {
    const machines = new Machines(cluster, await createClient(cluster));
    const countRecords = async (node: string): Promise<void> => {
      const count = await waitFor(`${node} to record its boot`, async () => {
        const records = await machines.#readRecords(node);
        return records.at(-1)?.event === 'up' ? records.length : undefined;
      });
      machines.#earlierRecords.set(node, count);
    };
    await Promise.all(cluster.plan.nodes.map(({ name }) => countRecords(name)));
    return machines;
  }

  idOf(node: string): string {
    return this.#cluster.plan.nodes.find(({ name }) => name === node)?.machineId ?? '';
  }

  /**
   * Runs a script on a node, or an action, and waits until the node's locksmithd logs `message` in
   * response. Rejects if locksmithd reboots the node instead.
   */
  async provoke(
    node: string,
    action: string | (() => Promise<unknown>),
    message: string,
  ): Promise<void> {
    const outOfTurn = `${node} rebooted out of turn, instead of logging "${message}"`;
    const earlierCount = (await this.#readLog(node, 'locksmithd.service')).length;
    const acting = typeof action === 'string' ? runScript(this.#cluster, node, action) : action();
    await acting.catch(async (cause: unknown) => {
      // A shutdown cancels the jobs of the script.
      const log = await this.#readLog(node, 'locksmithd.service').catch(() => []);
      const lastEvent = log.findLast((text) => /Reboot sent|locksmithd starting/.test(text));
      throw lastEvent?.includes('Reboot sent') === true ? new Error(outOfTurn, { cause }) : cause;
    });
    const reaction = typeof action === 'string' ? `react to "${action}" and ` : '';
    const line = await waitFor(`locksmithd on ${node} to ${reaction}log "${message}"`, async () =>
      (await this.#readLog(node, 'locksmithd.service'))
        .slice(earlierCount)
        .find((text) => text.includes(message) || text.includes('Reboot sent')),
    );
    if (!line.includes(message)) throw new Error(outOfTurn);
  }

  /** Gives the nodes an update, and waits until each has logged why it does not reboot yet. */
  async queueForReboot(nodes: readonly string[], reason = lockIsFull): Promise<void> {
    await Promise.all(
      nodes.map((node) => this.provoke(node, 'locksmithctl send-need-reboot', reason)),
    );
  }

  /** The next shutdown of the node hangs until the node is killed, so it keeps its slot that long. */
  async hangAtShutdown(node: string): Promise<void> {
    await runScript(this.#cluster, node, 'touch /run/hang');
  }

  /** Gives the node an update while a slot is free, and waits until the node hangs in its reboot. */
  async beginReboot(node: string): Promise<void> {
    await runScript(this.#cluster, node, 'touch /run/hang && locksmithctl send-need-reboot');
    await this.waitForShutdown(node);
  }

  /** Power-cycles a node that hangs in its reboot. */
  async finishReboot(node: string): Promise<void> {
    await this.#cluster.kill(node);
    await this.#cluster.heal({ node });
  }

  /** Replaces programs that the node's locksmithd runs with shell commands, and restores all others. */
  async overridePrograms(node: string, commands: Readonly<Record<string, string>>): Promise<void> {
    const writes = Object.entries(commands).map(
      ([name, command]) => `printf '#!/bin/sh\\n${command}\\n' >${name}; chmod +x ${name}`,
    );
    const prepare = `set -e; mkdir -p ${overridesDir}; cd ${overridesDir}; rm -f ${overridesDir}/*`;
    await runScript(this.#cluster, node, [prepare, ...writes].join('; '));
  }

  async waitForShutdown(node: string): Promise<void> {
    await waitFor(
      `${node} to get its turn to reboot`,
      async () => (await this.#readDowntimes(node))[0],
    );
  }

  async waitForReboot(node: string): Promise<void> {
    await waitFor(`${node} to reboot`, async () =>
      (await this.#readDowntimes(node)).find(({ until }) => until < Infinity),
    );
  }

  /**
   * Returns every reboot since the test began, oldest first, including unfinished ones. Reboots that
   * overlap share an element, as in `['n1', 'n2+w1']`.
   */
  async listReboots(nodes = [...this.#earlierRecords.keys()]): Promise<readonly string[]> {
    const downtimes = (await Promise.all(nodes.map((node) => this.#readDowntimes(node)))).flat();
    const overlapping: string[][] = [];
    let allUpAt = -Infinity;
    for (const { node, from, until } of downtimes.sort((a, b) => a.from - b.from)) {
      if (from >= allUpAt) overlapping.push([]);
      overlapping.at(-1)?.push(node);
      allUpAt = Math.max(allUpAt, until);
    }
    return overlapping.map((names) => names.join('+'));
  }

  /** Returns the sorted holders of a lock: nodes by name, and others by ID. */
  async listHolders(dir = lockDir): Promise<readonly string[]> {
    const { node } = await this.etcd.keys.get(`${dir}/semaphore`, { quorum: true });
    const { holders } = JSON.parse(node.value ?? '') as { readonly holders: string[] | null };
    const { nodes } = this.#cluster.plan;
    return (holders ?? [])
      .map((id) => nodes.find(({ machineId }) => machineId === id)?.name ?? id)
      .sort();
  }

  async waitForHolders(expected: readonly string[], dir = lockDir): Promise<void> {
    await waitFor(`the holders of the reboot lock to be [${expected.join()}]`, async () => {
      const holders = (await this.listHolders(dir)).join();
      if (holders !== expected.join()) throw new Error(`they are [${holders}]`);
      return true;
    });
  }

  /** Waits until the nodes have rebooted and the lock is free, and returns `listReboots()`. */
  async waitForTurns(nodes: readonly string[]): Promise<readonly string[]> {
    for (const node of nodes) await this.waitForReboot(node);
    await this.waitForHolders([]);
    return this.listReboots();
  }

  async #readDowntimes(node: string): Promise<readonly Downtime[]> {
    const records = (await this.#readRecords(node)).slice(this.#earlierRecords.get(node));
    return records.flatMap(({ event, bootId, time }, i) => {
      if (event !== 'down') return [];
      const nextBoot = records.slice(i).find((record) => record.bootId !== bootId);
      return { node, from: time, until: nextBoot?.time ?? Infinity };
    });
  }

  async #readRecords(node: string): Promise<readonly BootRecord[]> {
    const log = (await this.#readLog(node, 'record.service')).join('\n');
    return [...log.matchAll(/machine (up|down) ([\w-]+) (\d+)/g)].map(
      ([, event = '', bootId = '', time]) => ({ event, bootId, time: Number(time) }),
    );
  }

  async #readLog(node: string, unit: string): Promise<readonly string[]> {
    const status = await this.#cluster.resolve(node, { units: false });
    return this.#cluster.access(status, process.env).lastLines(unit, 10_000);
  }
}

/** Polls through errors, because a node or etcd cannot be read at every moment of a reboot. */
async function waitFor<T>(what: string, check: () => Promise<T | undefined>): Promise<T> {
  let lastError = '';
  const attempt = (): Promise<T | undefined> =>
    check().catch((error: unknown) => void (lastError = `; last error: ${errorMessage(error)}`));
  return poll(attempt, { clock: systemClock, what: `waiting for ${what}`, ...pollOptions }).catch(
    (error: unknown) => {
      throw new Error(`${errorMessage(error)}${lastError}`, { cause: error });
    },
  );
}
