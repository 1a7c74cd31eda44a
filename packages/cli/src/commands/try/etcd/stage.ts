// A cluster with a witness before it, where the command under test runs again and again with an empty store.
import { availableParallelism } from 'node:os';
import { emptyStore } from '@corral/cluster';
import type { Cluster } from '@corral/cluster';
import { systemClock } from '@corral/kit';
import type { Attempt, RunOptions, Stage } from '@corral/search';
import { FaithfulProxy, Witness } from '@corral/witness';
import type { Context } from '../../context/context.js';
import { withUsersPath } from '../../context/users-path.js';
import { environmentIn } from '../../temporary-cluster/environment.js';
import { certify } from '../../temporary-cluster/tls.js';
import type { Certified } from '../../temporary-cluster/tls.js';
import { runCommandUnderTest } from './command-run.js';
import { LeaderDeath } from './leader-death.js';

const firstLimitMs = 600_000;
const returnLimitMs = 60_000;

type Parts = {
  readonly cluster: Cluster;
  readonly witness: Witness;
  readonly side: FaithfulProxy;
  readonly death: LeaderDeath;
  readonly certified: Certified | undefined;
  readonly members: readonly string[];
  /** Ids of the members after the boot. */
  readonly ids: string | undefined;
};

type StageOptions = {
  readonly boot: () => Promise<Cluster>;
  /** The command speaks TLS. */
  readonly isTls: boolean;
  /** Programs with that word in their command line may be killed. */
  readonly kill: string | undefined;
  readonly command: readonly string[];
  readonly context: Context;
};

export class ClusterStage implements Stage {
  readonly #options: StageOptions;
  #parts: Parts;
  #isUsed = false;
  #isClosed = false;

  private constructor(options: StageOptions, parts: Parts) {
    this.#options = options;
    this.#parts = parts;
  }

  static async open(options: StageOptions): Promise<ClusterStage> {
    return new ClusterStage(options, await partsOf(options));
  }

  async run(options: RunOptions = {}): Promise<Attempt> {
    const { failure, vocabulary, limitMs = firstLimitMs } = options;
    const { command, context, kill } = this.#options;
    await this.#clear();
    const { cluster, witness, side, certified } = this.#parts;
    const { environment, folder } = context;
    const { signal = context.signal } = options;
    const given = { ...withUsersPath(environment), PYTHONUNBUFFERED: '1' };
    const env = {
      ...(await environmentIn(cluster, given, witness.urls)),
      ...certified?.variables,
      CORRAL_DIRECT_ENDPOINTS: side.url,
    };
    witness.begin({
      clients: { kill },
      ...(failure === undefined ? {} : { failure }),
      ...(vocabulary === undefined ? {} : { vocabulary }),
    });
    const ran = await runCommandUnderTest(command, { cwd: folder, env, limitMs, signal });
    return { ...ran, failure, usesDirect: side.isUsed, seen: [...witness.seen] };
  }

  /** Brings back the state after a boot, but for hidden keys and users of the v2 API. */
  async #clear(): Promise<void> {
    const { cluster, witness, death, members, ids } = this.#parts;
    const wasDead = await death.undo();
    const isBroken = this.#isUsed && (await cluster.faults()).length > 0;
    if (isBroken) {
      await cluster.heal();
      await cluster.waitFor.healthy({ within: returnLimitMs });
    }
    if (wasDead || isBroken) await witness.ready();
    const isUsed = this.#isUsed;
    this.#isUsed = true;
    if (!isUsed) return;
    if (cluster.plan.data !== undefined) {
      await cluster.reset();
      await witness.ready();
      return;
    }
    const isEmpty = await emptyStore(members).then(
      async () => (await idsOf(members)) === ids,
      () => false,
    );
    if (isEmpty) return;
    // Passwords and changes of members are not undone: another cluster has none.
    await this.close();
    this.#parts = await partsOf(this.#options);
    this.#isClosed = false;
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    const { cluster, witness, side } = this.#parts;
    await Promise.all([witness.close(), side.close()]);
    await cluster.down();
  }
}

/** A new cluster, with its witness. Where one of them fails, nothing is left. */
async function partsOf({ boot, isTls }: StageOptions): Promise<Parts> {
  const cluster = await boot();
  let side: FaithfulProxy | undefined;
  try {
    const { nodes } = await cluster.status({ units: false });
    const members = nodes
      .filter(({ role }) => role === 'central')
      .flatMap(({ clientUrls }) => clientUrls.slice(0, 1));
    const certified = isTls ? certify(cluster.folder) : undefined;
    const common = { clock: systemClock, tls: certified?.tls };
    side = await FaithfulProxy.open({ ...common, member: members.at(-1) ?? '' });
    const death = new LeaderDeath(cluster, members, side);
    const witness = await Witness.open({ ...common, members, killLeader: death.kill });
    const ids = await idsOf(members);
    return { cluster, witness, side, death, certified, members, ids };
  } catch (error) {
    await side?.close();
    await cluster.down();
    throw error;
  }
}

/** Which members there are, as one of them tells; undefined for a store of the v2 API alone. */
async function idsOf([url = '']: readonly string[]): Promise<string | undefined> {
  const answer = await fetch(`${url}/v3/cluster/member/list`, { method: 'POST', body: '{}' });
  if (!answer.ok) return undefined;
  const { members = [] } = (await answer.json()) as { members?: readonly { ID: string }[] };
  return members
    .map(({ ID }) => ID)
    .sort()
    .join();
}

/** As many as the machine carries: each has three members and the command. */
export function usualJobs(): number {
  return Math.max(1, Math.floor(availableParallelism() / 2));
}
