// Translates a node's link rules into iptables chains, for cuts, packet loss and refused connections.
// Does no I/O. The script sets all the node's rules, so it is idempotent. (iptables-restore(8))
//
// Containers inside nodes have their own IP addresses, and nodes may route between them. Such
// packets are therefore matched by the MAC address of the node that forwards them.
import { macAddress } from '../../../model/plan/addresses.js';
import type { LinkRule } from '../../../model/runtime/runtime.js';

/** The rules for both directions between a node and one peer, from the node's point of view. */
export type PeerRules = {
  /** The peer's IP address. With `isHost`, it may be a CIDR block. */
  readonly peer: string;
  /** The rule for packets sent to the peer, if there is one. */
  readonly out: LinkRule | undefined;
  /** The rule for packets received from the peer, if there is one. */
  readonly in: LinkRule | undefined;
  /**
   * Whether the peer is the host or a client container. Packet loss is normally applied by the
   * sender. These have no such rules, so the node drops their packets on arrival.
   */
  readonly isHost?: boolean;
  /**
   * Also counts as the host's any traffic between these ports of the node and an address outside
   * `subnet`. Docker Desktop does not always forward a published port from the gateway's address.
   */
  readonly forwarded?: { readonly subnet: string; readonly ports: readonly number[] } | undefined;
};

export const device = 'eth0';
const chain = 'CORRAL';
/** The chain for rules that match on MAC addresses. iptables supports that only for incoming packets. */
const inboundChain = 'CORRAL-IN';

/**
 * Returns all of a node's rules as input for `iptables-restore --noflush`. A cut drops packets on
 * both nodes. Dropping at the sender lets a connection resume at once when the cut is healed.
 * Dropping at the receiver keeps the cut in place if the sender loses its rules. To refuse a
 * connection, the receiver responds with a TCP reset.
 */
export function filterTable(rules: readonly PeerRules[], nodeAddress: string): string {
  const peers = rules.filter(({ isHost }) => isHost !== true);
  return formatTable([...rules.flatMap(rulesByAddress), ...routedRules(peers, nodeAddress)]);
}

function formatTable(lines: readonly string[]): string {
  const chainHeaders = [chain, inboundChain].map((name) => `:${name} - [0:0]`);
  return ['*filter', ...chainHeaders, ...lines, 'COMMIT', ''].join('\n');
}

function rulesByAddress(rule: PeerRules): readonly string[] {
  const block = rule.peer.includes('/') ? rule.peer : `${rule.peer}/32`;
  return [
    ...(rule.out?.cut === true ? [`-A ${chain} -d ${block} -j DROP`] : []),
    ...(rule.in?.cut === true ? [`-A ${chain} -s ${block} -j DROP`] : []),
    ...(rule.in?.refuse === true
      ? [`-A ${chain} -s ${block} -p tcp --syn -j REJECT --reject-with tcp-reset`]
      : []),
    ...(rule.out !== undefined && rule.out.lossRatio > 0
      ? [`-A ${chain} -d ${block} ${lossMatch(rule.out.lossRatio)} -j DROP`]
      : []),
    ...(rule.isHost === true && rule.in !== undefined && rule.in.lossRatio > 0
      ? [`-A ${chain} -s ${block} ${lossMatch(rule.in.lossRatio)} -j DROP`]
      : []),
    ...forwardedLossRules(rule),
  ];
}

function forwardedLossRules({ forwarded, in: incoming, out }: PeerRules): readonly string[] {
  if (forwarded === undefined) return [];
  const { subnet, ports } = forwarded;
  const drop = (match: string, ratio = 0): readonly string[] =>
    ratio > 0 ? [`-A ${chain} ${match} ${lossMatch(ratio)} -j DROP`] : [];
  return ports.flatMap((port) => [
    ...drop(`-i ${device} ! -s ${subnet} -p tcp --dport ${port}`, incoming?.lossRatio),
    ...drop(`-o ${device} ! -d ${subnet} -p tcp --sport ${port}`, out?.lossRatio),
  ]);
}

/**
 * Returns the rules for routed packets, such as those of containers inside nodes. They match the
 * peer's MAC address instead of its IP address. Packets sent to the node's own IP address are
 * exempt from packet loss, even if NAT redirects them to a container, because the sender has
 * already applied it.
 */
function routedRules(rules: readonly PeerRules[], nodeAddress: string): readonly string[] {
  const matchSender = ({ peer }: PeerRules): string =>
    `-A ${inboundChain} -m mac --mac-source ${macAddress(peer)}`;
  const losses = rules.flatMap((rule) =>
    rule.in !== undefined && rule.in.lossRatio > 0
      ? [`${matchSender(rule)} ${lossMatch(rule.in.lossRatio)} -j DROP`]
      : [],
  );
  return [
    ...rules.flatMap((rule) => (rule.in?.cut === true ? [`${matchSender(rule)} -j DROP`] : [])),
    ...rules.flatMap((rule) =>
      rule.in?.refuse === true
        ? [`${matchSender(rule)} -p tcp --syn -j REJECT --reject-with tcp-reset`]
        : [],
    ),
    ...(losses.length === 0
      ? []
      : [
          `-A ${inboundChain} -m conntrack --ctdir ORIGINAL --ctorigdst ${nodeAddress}/32 -j RETURN`,
          `-A ${inboundChain} -m conntrack --ctdir REPLY --ctrepldst ${nodeAddress}/32 -j RETURN`,
          ...losses,
        ]),
  ];
}

/** Returns a shell script that installs the iptables chains and verifies that all rules are in place. */
export function filterScript(rules: readonly PeerRules[], nodeAddress: string): string {
  const tableByAddress = formatTable(rules.flatMap(rulesByAddress));
  return `${restoreScript(filterTable(rules, nodeAddress), tableByAddress)}
[ $code = 0 ] || exit 1
${hookScript}
[ "$(iptables -w -S | grep -cE -- '^-A (${chain}|${inboundChain}) ')" = $count ] || exit 2`;
}

/**
 * Returns a shell script that replaces the chains of `table` in one transaction. If the kernel cannot
 * match MAC addresses, it falls back to `tableByAddress`, unless the node routes traffic for
 * containers. It sets `$code` to the exit code, and `$count` to the number of rules.
 */
export function restoreScript(table: string, tableByAddress: string): string {
  const restore = (text: string): string => `iptables-restore -w -n <<'END'
${text}END
code=$?
count=${text.split('\n').filter((line) => line.startsWith('-A')).length}`;
  return `${restore(table)}
if [ $code != 0 ] && ! ip -4 route show dev ${device} | grep -v ^default | grep -q ' via '; then
${restore(tableByAddress)}
fi`;
}

/**
 * A shell script that inserts jumps to Corral's chains at the top of the built-in chains, unless
 * they already exist.
 */
export const hookScript = [
  ...['INPUT', 'OUTPUT', 'FORWARD'].map((name) => [name, chain] as const),
  ...['INPUT', 'FORWARD'].map((name) => [name, inboundChain] as const),
]
  .map(
    ([builtinChain, customChain]) =>
      `iptables -w -C ${builtinChain} -j ${customChain} 2>/dev/null || iptables -w -I ${builtinChain} 1 -j ${customChain}`,
  )
  .join('\n');

/** Matches each packet independently with probability `ratio`. (iptables-extensions(8), statistic) */
function lossMatch(ratio: number): string {
  return `-m statistic --mode random --probability ${ratio.toFixed(6)}`;
}
