// Translates a node's packet loss into rules for the mangle table, where `inboundChain` sees each
// packet that arrives, and `chain` each one that leaves. Does no I/O.
import type { LinkRule } from '../../../model/runtime/runtime.js';
import {
  chain,
  device,
  ensureRule,
  inboundChain,
  marks,
  matchConnections,
  matchMacAddress,
  toPeerCidr,
} from './netfilter.js';
import type { PeerRules } from './netfilter.js';

/**
 * The group ID that the tunnel for published ports runs with. It is unassigned, and also valid with a
 * rootless engine.
 */
const tunnelGroup = 64_990;
const markTunnel = `-m owner --gid-owner ${tunnelGroup} -j CONNMARK --set-xmark ${marks.tunnel}`;

/**
 * A command prefix that runs the tunnel for published ports with the group `tunnelGroup`. Only that group
 * distinguishes the tunnel's connections from those of the node's programs. The connections are marked as
 * soon as they open, because they may be idle when a fault is injected.
 */
export const tunnelWrapper = [
  'sh',
  '-c',
  `${ensureRule('mangle', '-A', `OUTPUT ${markTunnel}`)}
exec setpriv --regid ${tunnelGroup} --keep-groups "$@"`,
  'sh',
];

/**
 * Returns the iptables rules for a node's packet loss. They must come last in their chains, because some of
 * them return from the chain.
 */
export function lossRules(rules: readonly PeerRules[], nodeAddress: string): readonly string[] {
  return [
    ...rules.flatMap((rule) => [
      ...tunnelRules(rule),
      ...directPortRules(rule),
      ...randomDropRules(`${chain} -o ${device} -d ${toPeerCidr(rule)}`, rule.out),
      ...(rule.isHost === true
        ? randomDropRules(`${inboundChain} -s ${toPeerCidr(rule)}`, rule.in)
        : []),
      ...forwardedRules(rule),
    ]),
    // Drop incoming packets from other nodes only if they are not addressed to this node itself. The sender
    // has already applied the loss to packets for the node's own address.
    ...rules.flatMap((rule) =>
      matchMacAddress(rule).flatMap((match) =>
        randomDropRules(`${inboundChain} ! -d ${nodeAddress}/32 ${match}`, rule.in),
      ),
    ),
  ];
}

function tunnelRules({ published }: PeerRules): readonly string[] {
  if (published?.isTunneled !== true || ![published.in, published.out].some(isLossy)) return [];
  const matchDirection = `-m connmark --mark ${marks.tunnel} -m conntrack --ctdir`;
  return [
    // Mark the tunnel's connections here too, because the user's saved iptables rules may have replaced the
    // rule that `tunnelWrapper` added.
    `-A ${chain} ${markTunnel}`,
    ...randomDropRules(`${chain} ${matchDirection} ORIGINAL`, published.in),
    ...randomDropRules(`${inboundChain} ${matchDirection} REPLY`, published.out),
  ];
}

/**
 * Returns the rules for the host's direct connections to published ports. These connections get the packet
 * loss of `host.published`, and are exempt from the loss of the host's other traffic.
 */
function directPortRules(host: PeerRules): readonly string[] {
  const { published } = host;
  if (published === undefined) return [];
  const selectors = { in: `${inboundChain} -s`, out: `${chain} -d` };
  return (['in', 'out'] as const)
    .filter((direction) => isLossy(host[direction]) || isLossy(published[direction]))
    .flatMap((direction) =>
      published.directPorts.flatMap((port) => {
        const match = `${selectors[direction]} ${toPeerCidr(host)} ${matchConnections(host.peer, port)}`;
        return [...randomDropRules(match, published[direction]), `-A ${match} -j RETURN`];
      }),
    );
}

function forwardedRules({ forwarded, in: incoming, out }: PeerRules): readonly string[] {
  if (forwarded === undefined) return [];
  const { subnet, ports } = forwarded;
  return ports.flatMap((port) => [
    ...randomDropRules(
      `${inboundChain} -i ${device} ! -s ${subnet} -p tcp --dport ${port}`,
      incoming,
    ),
    ...randomDropRules(`${chain} -o ${device} ! -d ${subnet} -p tcp --sport ${port}`, out),
  ]);
}

/**
 * Returns an iptables rule that drops each matching packet independently, with the probability
 * `rule.lossRatio`. Returns no rule if there is no loss. (iptables-extensions(8), statistic)
 */
function randomDropRules(chainAndMatch: string, rule: LinkRule | undefined): readonly string[] {
  if (rule === undefined || !isLossy(rule)) return [];
  return [
    `-A ${chainAndMatch} -m statistic --mode random --probability ${rule.lossRatio.toFixed(6)} -j DROP`,
  ];
}

function isLossy(rule: LinkRule | undefined): boolean {
  return (rule?.lossRatio ?? 0) > 0;
}
