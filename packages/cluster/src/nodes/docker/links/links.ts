// The links between containers: rules on their packets, set inside each node's own network name space
// and set again when a node comes back, since they end with it.
import { ClusterError } from '@corral/kit';
import type { LinkName } from '@corral/trials';
import { client } from '@corral/trials/faults';
import { clusterNetwork } from '../../../model/plan/addresses.js';
import { nameFlag } from '../../../model/status/missing.js';
import { nodeUrls } from '../../../model/store-settings/store-urls.js';
import type { ClusterPlan, NodePlan } from '../../../model/plan/cluster-plan.js';
import { passRule } from '../../../model/runtime/runtime.js';
import type { LinkProbe, LinkRule } from '../../../model/runtime/runtime.js';
import type { ExecResult } from '../inside/exec.js';
import { filterScript, isDelayed, trafficScript } from './packet-filter.js';
import type { NodeRule } from './packet-filter.js';

export type LinksOptions = {
  readonly plan: ClusterPlan;
  /** Runs a script in a running node; undefined where the node does not run. */
  readonly run: (node: string, script: string) => Promise<ExecResult | undefined>;
};

const probeSeconds = 0.5;
/** curl's exit codes. (curl(1)) */
const curlRefused = 7;

export class DockerLinks {
  readonly #options: LinksOptions;
  readonly #rules = new Map<string, LinkRule>();
  /** One setting of a node at a time, and one that waits: it sets whatever holds when it begins. */
  readonly #setting = new Map<string, Promise<void>>();
  readonly #waiting = new Map<string, Promise<void>>();
  #plan: ClusterPlan;

  constructor(options: LinksOptions) {
    this.#options = options;
    this.#plan = options.plan;
  }

  setPlan(plan: ClusterPlan): void {
    this.#plan = plan;
    const names = new Set([...plan.nodes.map((node) => node.name), client]);
    for (const key of this.#rules.keys()) {
      if (key.split('>').some((name) => !names.has(name))) this.#rules.delete(key);
    }
  }

  /** Throws ClusterError E_FAULT_UNAVAILABLE for what this kernel cannot do. */
  async setRule(link: LinkName, rule: LinkRule): Promise<void> {
    if (isDelayed(rule)) await this.#checkDelay(link);
    if (rule === passRule) this.#rules.delete(keyOf(link));
    else this.#rules.set(keyOf(link), rule);
    await Promise.all([this.apply(link.from), this.apply(link.to)]);
  }

  /** A door passes bytes on: the packets between it and the node are lost in the node. */
  async setLossOfClients(link: LinkName, lossRatio: number): Promise<void> {
    if (lossRatio === (this.#rules.get(keyOf(link))?.lossRatio ?? 0)) return;
    await this.setRule(link, lossRatio === 0 ? passRule : { ...passRule, lossRatio });
  }

  /** Sets everything that is in force at a node; for one that just started, too. */
  apply(node: string): Promise<void> {
    const waiting = this.#waiting.get(node);
    if (waiting !== undefined) return waiting;
    const before = this.#setting.get(node) ?? Promise.resolve();
    const set = before.then(() => {
      this.#waiting.delete(node);
      return this.#set(node);
    });
    this.#waiting.set(node, set);
    this.#setting.set(
      node,
      set.catch(() => undefined),
    );
    return set;
  }

  /** For a node that came up: its last life's rules ended with it. */
  async applyAgain(node: string): Promise<void> {
    const touched = [...this.#rules.keys()].some((key) => key.split('>').includes(node));
    if (touched) await this.apply(node);
  }

  /** Nothing is in force there that this one did not set: a former keeper's rules end. */
  async clear(nodes: readonly NodePlan[]): Promise<void> {
    await Promise.all(nodes.map(({ name }) => this.apply(name)));
  }

  /**
   * Resets every connection between the two, whoever dialled. Throws ClusterError E_FAULT_UNAVAILABLE
   * where the kernel leaves them as they are.
   */
  async reset({ from, to }: LinkName): Promise<void> {
    const flag = nameFlag(this.#plan.name);
    const ends = [this.#node(from), this.#node(to)] as const;
    const { run } = this.#options;
    const containers = await Promise.all(ends.map(({ name }) => run(name, containersScript)));
    const results = await Promise.all(
      ends.map(({ name }, i) => {
        const far = containers[1 - i]?.stdout.trim() ?? '';
        return run(name, resetScript(ends[1 - i]?.address ?? '', far));
      }),
    );
    if (!results.some((result) => result?.code === connectionsStay)) return;
    throw new ClusterError(
      'E_FAULT_UNAVAILABLE',
      "reset is not available here, because this machine's kernel cannot close the connections " +
        'of other processes (it lacks INET_DIAG_DESTROY, as the WSL2 kernel does)',
      {
        details: { fault: 'reset' },
        remedies: [
          `corral fault partition ${from} / ${to} --for 2s${flag}  # cuts the link instead`,
          'corral up OTHER-NAME --runtime process  # supports resets',
        ],
      },
    );
  }

  /** Tells by a dial what a dial meets: to the store at the link's end, else to that at its beginning. */
  async probe({ from, to }: LinkName): Promise<LinkProbe> {
    const [near, far] = [this.#node(from), this.#node(to)];
    const own = storeOf(far);
    if (own !== undefined) return this.#dial(near, own);
    const other = storeOf(near);
    return other === undefined ? 'refused' : this.#dial(far, other);
  }

  async #dial(from: NodePlan, url: string): Promise<LinkProbe> {
    const script = `curl -s -o /dev/null --max-time ${probeSeconds} ${url}/version`;
    const result = await this.#options.run(from.name, script);
    if (result === undefined) return 'silent';
    if (result.code === 0) return 'passes';
    return result.code === curlRefused ? 'refused' : 'silent';
  }

  async #set(name: string): Promise<void> {
    const node = this.#plan.nodes.find((one) => one.name === name);
    if (node === undefined) return;
    const rules = this.#rulesOf(node);
    // Both are tried.
    const script = `(${filterScript(rules, node.address)})
filter=$?
(${trafficScript(rules)})
[ $? = 0 ] || exit 1
exit $filter`;
    const result = await this.#options.run(name, script);
    if (result === undefined || result.code === 0) return;
    throw new ClusterError(
      'E_FAILED',
      `cannot apply the link rules of ${name}: ${result.stderr.trim() || `exit code ${result.code}`}`,
    );
  }

  #rulesOf(node: NodePlan): NodeRule[] {
    const { nodes, number } = this.#plan;
    const machine = { name: client, address: clusterNetwork(number).gateway };
    const isMachineKnown = !nodes.some(({ name }) => name === client);
    return [...nodes, ...(isMachineKnown ? [machine] : [])].flatMap((peer): NodeRule[] => {
      const out = this.#rules.get(keyOf({ from: node.name, to: peer.name }));
      const incoming = this.#rules.get(keyOf({ from: peer.name, to: node.name }));
      if (out === undefined && incoming === undefined) return [];
      return [{ peer: peer.address, out, in: incoming, isMachine: peer === machine }];
    });
  }

  /** Asked of the kernel itself, on a device of no use. */
  async #checkDelay({ from, to }: LinkName): Promise<void> {
    const script =
      'tc qdisc add dev lo root netem delay 1ms 2>&1 && tc qdisc del dev lo root 2>/dev/null';
    const result = await this.#options.run(from, script);
    if (result === undefined || result.code === 0) return;
    throw new ClusterError(
      'E_FAULT_UNAVAILABLE',
      "delay is not available here, because this machine's kernel has no netem " +
        `(${result.stdout.trim().split('\n')[0] ?? ''}); a rate limit is available`,
      {
        details: { fault: 'slow' },
        remedies: [
          `corral fault slow ${from}:${to} --rate 64kbit${nameFlag(this.#plan.name)}`,
          'sudo modprobe sch_netem  # if the kernel has it as a module',
          'corral up OTHER-NAME --runtime process  # supports delays',
        ],
      },
    );
  }

  #node(name: string): NodePlan {
    const found = this.#plan.nodes.find((node) => node.name === name);
    if (found !== undefined) return found;
    throw new ClusterError('E_UNKNOWN_NODE', `no node "${name}"`);
  }
}

/** A member's own store: a worker's proxy answers for others. */
function storeOf(node: NodePlan): string | undefined {
  return node.role === 'central' ? nodeUrls(node).client[0] : undefined;
}

function keyOf({ from, to }: LinkName): string {
  return `${from}>${to}`;
}

/** The exit code where connections are as they were. */
const connectionsStay = 3;

/** A shell script: the addresses of the node's containers, as other nodes know them by flanneld. */
const containersScript = "sed -n 's/^FLANNEL_SUBNET=//p' /run/flannel/subnet.env 2>/dev/null; true";

/**
 * A shell script that ends connections of a node by its kernel. A kernel that cannot do so says nothing, and ss(8)
 * passes over it: what was there before must be gone. It ends those to the address and to the answer of
 * `containersScript` there, also those of the node's containers, which have name spaces of their own. New
 * connections have other ports, so those that come meanwhile do not count.
 */
function resetScript(address: string, containers: string): string {
  const subnet = /^[\d.]+\/\d+$/.test(containers) ? ` or dst ${containers}` : '';
  return `far='( dst ${address}${subnet} )'
code=0
for pid in $(lsns --raw --noheadings --type net --output PID || echo $$); do
  list() { nsenter --target $pid --net ss -Htn state established "$far" | awk '{ print $3, $4 }'; }
  before=$(list)
  nsenter --target $pid --net ss -K "$far" >/dev/null
  [ -n "$before" ] || continue
  ! list | grep -qxF -- "$before" || code=${connectionsStay}
done
exit $code`;
}
