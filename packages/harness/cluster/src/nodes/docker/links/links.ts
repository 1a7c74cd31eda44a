// Injects faults into the links between containers, with packet rules in each node's network
// namespace. The rules are lost when a node stops, so they are reapplied when it starts again.
import { isDeepStrictEqual } from 'node:util';
import { isLinuxHost } from '@corral/images';
import { ClusterError, KeyedSerialQueue, advise, listTcpSockets } from '@corral/kit';
import type { DirectedLink } from '@corral/check';
import { clientEndpoint } from '@corral/check/faults';
import type { Suggestion } from '@corral/kit';
import { clusterNetwork, listMovedNodes, macAddress } from '../../../model/plan/addresses.js';
import { listFaultedPorts } from '../../../model/plan/control-ports.js';
import { suggestFault } from '../../../model/status/suggest-fault.js';
import { currentClientPorts, currentUrls } from '../../../model/store-settings/observed-store.js';
import { hasIsolatedNetwork } from '../../../model/plan/cluster-plan.js';
import type { ClusterPlan, NodePlan } from '../../../model/plan/cluster-plan.js';
import { healthyLinkRule, publishedEndpoint } from '../../../model/runtime/runtime.js';
import type { LinkProbe, LinkRule } from '../../../model/runtime/runtime.js';
import type { ExecResult } from '../exec/exec.js';
import { delayScript, delayUnavailableCode, isDelayed } from './packet-delay.js';
import type { ClientRules } from './packet-delay.js';
import { filterScript } from './packet-filter.js';
import type { PeerRules } from './netfilter.js';
import {
  flannelSubnetScript,
  listDestinations,
  resetFailedCode,
  resetScript,
} from './connection-reset.js';
import { trafficScript } from './traffic-shaping.js';
import { isCentral } from '../../../model/status/status.js';

export type DockerLinksOptions = {
  readonly plan: ClusterPlan;
  /** Runs a script in a node. Returns undefined if the node is not running. */
  readonly run: (node: string, script: string) => Promise<ExecResult | undefined>;
  /** Returns the source of the program that delays packets. */
  readonly getDelayProgram: () => string;
  /** Returns the MAC addresses that the running and paused nodes have, by IP address. */
  readonly readMacAddresses: () => Promise<ReadonlyMap<string, string>>;
  /** Whether a container of the user has joined the cluster's network. */
  readonly hasClientContainers?: () => Promise<boolean>;
};

const probeTimeoutSeconds = 0.5;
/** curl's exit code when it cannot connect. (curl(1)) */
const curlConnectFailedCode = 7;
/** curl's exit codes when the server has responded, but one side rejects the other's certificate. */
const curlTlsFailedCodes = [35, 60];

export class DockerLinks {
  readonly #options: DockerLinksOptions;
  readonly #rules = new Map<string, LinkRule>();
  /** The nodes whose last update failed, so that their kernel may still have older rules. */
  readonly #staleNodes = new Set<string>();
  /** Each node's rule updates run one at a time. */
  readonly #updates = new KeyedSerialQueue();
  /**
   * The update that is waiting to run, at most one per node. It applies the rules that are current
   * when it starts.
   */
  readonly #queuedUpdates = new Map<string, Promise<void>>();
  /** The links of the next reset. A fault's links share one, because each script on a node costs an exec. */
  #nextReset: { readonly links: DirectedLink[]; readonly done: Promise<void> } | undefined;
  /** The error output of each node whose last update could not delay client containers. */
  readonly #clientDelayFailures = new Map<string, string>();
  /** The nodes to which the engine has ever given another MAC address than the requested one. */
  readonly #nodesWithRandomMac = new Set<string>();
  #plan: ClusterPlan;

  constructor(options: DockerLinksOptions) {
    this.#options = options;
    this.#plan = options.plan;
  }

  async setPlan(plan: ClusterPlan): Promise<void> {
    const nodesWithNewPorts = plan.nodes.filter(
      (node) =>
        !isDeepStrictEqual(listPublishedPorts(plan, node), listPublishedPorts(this.#plan, node)),
    );
    const peersOfMovedNodes = listMovedNodes(this.#plan, plan).flatMap(({ name }) =>
      this.#listPeers(name),
    );
    this.#plan = plan;
    const names = new Set([
      ...plan.nodes.map((node) => node.name),
      clientEndpoint,
      publishedEndpoint,
    ]);
    for (const key of this.#rules.keys()) {
      if (key.split('>').some((name) => !names.has(name))) this.#rules.delete(key);
    }
    await Promise.all([
      ...nodesWithNewPorts.map(({ name }) => this.reapply(name)),
      ...peersOfMovedNodes.map((peer) => this.apply(peer)),
    ]);
  }

  /**
   * Sets the rule for one direction of a link, and applies it at both ends. Throws ClusterError
   * E_FAULT_UNAVAILABLE if the receiver cannot delay packets. The caller must then replace the rule.
   */
  async setRule(link: DirectedLink, rule: LinkRule): Promise<void> {
    if (rule === healthyLinkRule) this.#rules.delete(linkKey(link));
    else this.#rules.set(linkKey(link), rule);
    await Promise.all([this.apply(link.from), this.apply(link.to)]);
  }

  /**
   * Sets the rule of a link between a node and its clients. Client containers get the whole rule, and so do the
   * host's connections to the advertised URLs (see control-ports.ts). The host's other traffic gets only the
   * packet loss here, because the client proxy cannot drop packets.
   */
  async setClientRule(link: DirectedLink, rule: LinkRule): Promise<void> {
    if (this.#isApplied(link, rule)) return;
    await this.setRule(link, rule);
    const node = link.from === clientEndpoint ? link.to : link.from;
    const stderr = this.#clientDelayFailures.get(node);
    if (stderr === undefined || (!isDelayed(rule) && rule.bytesPerSecond === undefined)) return;
    // Ignore a failure to delay packets if all clients use the client proxy, which works on any kernel.
    if (this.#hasFaultedPorts(node) || (await this.#options.hasClientContainers?.()) === true)
      throw this.#delayUnavailableError(node, stderr);
  }

  /**
   * Sets the rule for the host's connections to a node's published ports. Only the packet loss is applied
   * here, because the relays of these ports cannot drop packets.
   */
  async setPublishedRule(link: DirectedLink, rule: LinkRule): Promise<void> {
    const loss = rule.lossRatio > 0 ? onlyLoss(rule) : healthyLinkRule;
    if (!this.#isApplied(link, loss)) await this.setRule(link, loss);
  }

  #isApplied(link: DirectedLink, rule: LinkRule): boolean {
    const isUnchanged = isDeepStrictEqual(rule, this.#rules.get(linkKey(link)) ?? healthyLinkRule);
    return isUnchanged && !this.#staleNodes.has(link.from) && !this.#staleNodes.has(link.to);
  }

  /** Applies all the rules that involve `node`. Also works for a node that has just started. */
  apply(node: string): Promise<void> {
    const queued = this.#queuedUpdates.get(node);
    if (queued !== undefined) return queued;
    const update = this.#updates.run(node, () => {
      this.#queuedUpdates.delete(node);
      return this.#applyNow(node);
    });
    this.#queuedUpdates.set(node, update);
    update.then(
      () => void this.#staleNodes.delete(node),
      () => void this.#staleNodes.add(node),
    );
    return update;
  }

  /**
   * Applies the node's rules again, if it has any. Call this when the node has restarted and lost its rules,
   * or when its published ports have changed. If the node's MAC address may have changed, this also updates
   * the rules of its peers.
   */
  async reapply(node: string): Promise<void> {
    const peers = this.#listPeers(node);
    if (peers.length === 0) return;
    try {
      await this.apply(node);
    } finally {
      if (this.#nodesWithRandomMac.has(node))
        await Promise.all(peers.map((peer) => this.apply(peer)));
    }
  }

  /** Lists the other ends of the node's links that have a rule. */
  #listPeers(node: string): readonly string[] {
    const links = [...this.#rules.keys()]
      .map((key) => key.split('>'))
      .filter((ends) => ends.includes(node));
    return [...new Set(links.flat().filter((name) => name !== node))];
  }

  /**
   * Removes the rules that a previous Corral daemon left on `nodes`, by overwriting them with the
   * current rules.
   */
  async clear(nodes: readonly NodePlan[]): Promise<void> {
    await Promise.all(nodes.map(({ name }) => this.apply(name)));
  }

  /**
   * Resets all connections between the two nodes, whichever side opened them. Throws ClusterError
   * E_FAULT_UNAVAILABLE if the kernel cannot close them.
   */
  reset(link: DirectedLink): Promise<void> {
    const links: DirectedLink[] = [];
    this.#nextReset ??= { links, done: Promise.resolve().then(() => this.#resetNow(links)) };
    this.#nextReset.links.push(link);
    return this.#nextReset.done;
  }

  async #resetNow(links: readonly DirectedLink[]): Promise<void> {
    this.#nextReset = undefined;
    const { run } = this.#options;
    const nodes = [...new Set(links.flatMap(({ from, to }) => [from, to]))].map((name) =>
      this.#getNode(name),
    );
    const subnets = await Promise.all(nodes.map(({ name }) => run(name, flannelSubnetScript)));
    const resets = nodes.map(async ({ name }) => {
      const own = links.filter(({ from, to }) => from === name || to === name);
      const destinations = nodes.flatMap((peer, i) =>
        peer.name !== name && own.some(({ from, to }) => from === peer.name || to === peer.name)
          ? listDestinations(peer, subnets[i]?.stdout.trim() ?? '')
          : [],
      );
      const result = await run(name, resetScript(destinations));
      return result?.code === resetFailedCode ? own : [];
    });
    const [failed] = (await Promise.all(resets)).flat();
    if (failed !== undefined) throw this.#resetUnavailableError(failed);
  }

  /** Like `reset`, for the connections between a node and the clients that bypass its client proxy. */
  async resetClients(link: DirectedLink): Promise<void> {
    const node = this.#getNode(link.from === clientEndpoint ? link.to : link.from);
    const hasContainers = (await this.#options.hasClientContainers?.()) === true;
    const destinations = [
      ...(hasContainers ? clusterNetwork(this.#plan).clientBlocks : []),
      ...listHostConnections(node),
    ];
    if (destinations.length === 0) return;
    const result = await this.#options.run(node.name, resetScript(destinations));
    if (result?.code === resetFailedCode) throw this.#resetUnavailableError(link);
  }

  #resetUnavailableError({ from, to }: DirectedLink): ClusterError {
    return new ClusterError(
      'E_FAULT_UNAVAILABLE',
      `reset is not available here, because ${this.#kernelName} cannot close the connections ` +
        'of other processes (it lacks INET_DIAG_DESTROY, as the WSL2 kernel does)',
      {
        details: { fault: 'reset' },
        remedies: [
          suggestFault(
            this.#plan.name,
            `partition ${from} / ${to} --for 2s`,
            'cuts the link instead',
          ),
          ...suggestProcessNodes('resets'),
        ],
      },
    );
  }

  /**
   * Probes a link by connecting from the source node to etcd on the destination node. If the destination is
   * not an etcd member, probes in the opposite direction. A reverse probe detects a cut, but not refused
   * connections. If the link's rule refuses connections, the destination's etcd proxy is therefore probed
   * instead.
   */
  async probe({ from, to }: DirectedLink): Promise<LinkProbe> {
    const [source, target] = [this.#getNode(from), this.#getNode(to)];
    const targetUrl = memberUrl(target);
    if (targetUrl !== undefined) return this.#probeUrl(source, targetUrl);
    if (this.#rules.get(linkKey({ from, to }))?.refuse === true) {
      const [port = 2379] = currentClientPorts(target);
      return this.#probeUrl(source, `http://${target.address}:${port}`);
    }
    const sourceUrl = memberUrl(source);
    return sourceUrl === undefined ? 'refused' : this.#probeUrl(target, sourceUrl);
  }

  async #probeUrl(from: NodePlan, url: string): Promise<LinkProbe> {
    const script = `curl -s -o /dev/null --max-time ${probeTimeoutSeconds} ${url}/version`;
    const result = await this.#options.run(from.name, script);
    if (result === undefined) return 'silent';
    if (result.code === 0 || curlTlsFailedCodes.includes(result.code)) return 'passes';
    return result.code === curlConnectFailedCode ? 'refused' : 'silent';
  }

  async #applyNow(name: string): Promise<void> {
    const node = this.#plan.nodes.find((candidate) => candidate.name === name);
    if (node === undefined) return;
    const rules = await this.#addMacAddresses(this.#peerRules(node));
    const clients = this.#clientRules(node);
    // Run all scripts, even if one fails.
    const script = `failed=
(${filterScript([...rules, ...this.#clientFilters(node, clients)], node.address)}) || failed=yes
(${trafficScript(rules, clusterNetwork(this.#plan).prefix)})
[ $? = 0 ] || failed=yes
(${delayScript(rules, clients, this.#options.getDelayProgram)})
code=$?
[ -z "$failed" ] || exit 1
exit $code`;
    const result = await this.#options.run(name, script);
    this.#clientDelayFailures.delete(name);
    if (result === undefined || result.code === 0) return;
    if (result.code === delayUnavailableCode) {
      if (rules.some((rule) => isDelayed(rule.in)))
        throw this.#delayUnavailableError(name, result.stderr);
      this.#clientDelayFailures.set(name, result.stderr);
      return;
    }
    throw new ClusterError(
      'E_FAILED',
      `cannot apply the link rules of ${name}: ${result.stderr.trim() || `exit code ${result.code}`}`,
    );
  }

  #peerRules(node: NodePlan): readonly PeerRules[] {
    return this.#plan.nodes.flatMap((peer) => {
      const rules = this.#rulesBetween(node, peer.name);
      return rules.out === undefined && rules.in === undefined
        ? []
        : [{ peer: peer.address, ...rules }];
    });
  }

  /**
   * A peer that is down gets the address that Corral requests for it. On most engines, the rules then match
   * from its first packet. On the others, `reapply` corrects them when the peer starts.
   */
  async #addMacAddresses(rules: readonly PeerRules[]): Promise<readonly PeerRules[]> {
    if (rules.length === 0) return rules;
    const observed = await this.#options.readMacAddresses();
    const findMacAddress = (address: string): string =>
      observed.get(address) ?? macAddress(address);
    for (const { name, address } of this.#plan.nodes)
      if (findMacAddress(address) !== macAddress(address)) this.#nodesWithRandomMac.add(name);
    return rules.map((rule) => ({ ...rule, macAddress: findMacAddress(rule.peer) }));
  }

  #clientRules(node: NodePlan): ClientRules {
    const { nodes } = this.#plan;
    const { gateway, clientBlocks } = clusterNetwork(this.#plan);
    const host = { address: gateway, ports: listFaultedPorts(node) };
    // If a cloud-config has named a node "client", the name refers to that node.
    if (nodes.some(({ name }) => name === clientEndpoint))
      return { blocks: [], host, in: undefined, out: undefined };
    return { blocks: clientBlocks, host, ...this.#rulesBetween(node, clientEndpoint) };
  }

  #clientFilters(node: NodePlan, { blocks, host, ...rules }: ClientRules): readonly PeerRules[] {
    const { gateway, subnet } = clusterNetwork(this.#plan);
    const isTunneled = hasIsolatedNetwork(this.#plan);
    const clientPorts = currentClientPorts(node);
    const forwarded = isTunneled ? { subnet, ports: clientPorts } : undefined;
    // Leave out etcd's client ports. If such a port is published, its packets cannot be told from the client
    // proxy's packets, so they get the packet loss of the client link.
    const directPorts = isTunneled
      ? []
      : listPublishedPorts(this.#plan, node).filter((port) => !clientPorts.includes(port));
    const published = { ...this.#rulesBetween(node, publishedEndpoint), directPorts, isTunneled };
    return [
      {
        peer: gateway,
        in: onlyLoss(rules.in),
        out: onlyLoss(rules.out),
        isHost: true,
        forwarded,
        published,
      },
      // The entry above has already applied the packet loss to these connections.
      ...host.ports.map((port) => ({
        peer: gateway,
        port,
        in: withoutLoss(rules.in),
        out: withoutLoss(rules.out),
      })),
      ...blocks.map((peer) => ({ peer, ...rules, isHost: true })),
    ];
  }

  #rulesBetween({ name }: NodePlan, peer: string): Pick<PeerRules, 'in' | 'out'> {
    return {
      out: this.#rules.get(linkKey({ from: name, to: peer })),
      in: this.#rules.get(linkKey({ from: peer, to: name })),
    };
  }

  #delayUnavailableError(node: string, stderr: string): ClusterError {
    const { name: from } =
      this.#plan.nodes.find(({ name }) =>
        isDelayed(this.#rules.get(linkKey({ from: name, to: node }))),
      ) ?? {};
    const clientRemedies = this.#hasFaultedPorts(node)
      ? []
      : ([
          'stop your containers on the network of the cluster, to slow down only the clients on the host',
        ] as const);
    return new ClusterError(
      'E_FAULT_UNAVAILABLE',
      `delay is not available here, because ${node} cannot queue packets ` +
        `(${stderr.trim().split('\n')[0] ?? ''}); that needs Perl on the node, and NFQUEUE in ${this.#kernelName}`,
      {
        details: { fault: 'slow' },
        remedies: [
          ...(from === undefined
            ? clientRemedies
            : [
                suggestFault(
                  this.#plan.name,
                  `slow ${from}:${node} --rate 64kbit`,
                  'limits the rate instead',
                ),
              ]),
          ...suggestProcessNodes('delays'),
        ],
      },
    );
  }

  #hasFaultedPorts(node: string): boolean {
    return listFaultedPorts(this.#getNode(node)).length > 0;
  }

  get #kernelName(): string {
    return this.#plan.isEngineInVm === true
      ? "the kernel of Docker's virtual machine"
      : "this machine's kernel";
  }

  #getNode(name: string): NodePlan {
    const nodePlan = this.#plan.nodes.find((node) => node.name === name);
    if (nodePlan !== undefined) return nodePlan;
    throw new ClusterError('E_UNKNOWN_NODE', `no node "${name}"`);
  }
}

function listPublishedPorts(
  { publishedPorts = [] }: ClusterPlan,
  { name }: NodePlan,
): readonly number[] {
  return [...new Set(publishedPorts.filter(({ node }) => node === name).map(({ port }) => port))];
}

function onlyLoss({ lossRatio }: LinkRule = healthyLinkRule): LinkRule {
  return { ...healthyLinkRule, lossRatio };
}

function withoutLoss(rule: LinkRule = healthyLinkRule): LinkRule {
  return { ...rule, lossRatio: 0 };
}

/**
 * Lists the host's ends of its connections to the node's advertised URLs. The node's own sockets do not tell
 * these connections from Corral's, because the control ports are redirected to the same ports.
 */
function listHostConnections(node: NodePlan): readonly string[] {
  const ports = listFaultedPorts(node);
  if (ports.length === 0) return [];
  return [...listTcpSockets({ ports })]
    .filter(({ remote }) => remote.host === node.address && ports.includes(remote.port))
    .map(({ local }) => `${local.host}:${local.port}`);
}

function suggestProcessNodes(faults: string): readonly Suggestion[] {
  const option = `--runtime process  # supports ${faults}` as const;
  return isLinuxHost() ? [advise(`corral up OTHER-NAME ${option}`, option)] : [];
}

/**
 * Returns the client URL of the node's etcd member. Returns undefined for a worker, which only runs a proxy
 * to the members.
 */
function memberUrl(node: NodePlan): string | undefined {
  return isCentral(node) ? currentUrls(node).client[0] : undefined;
}

function linkKey({ from, to }: DirectedLink): string {
  return `${from}>${to}`;
}
