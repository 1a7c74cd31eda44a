// Translates a node's packet loss into rules for the mangle table, where `inboundChain` sees each
// packet that arrives, and `chain` each one that leaves. Does no I/O.
import type { LinkRule } from '../../../model/runtime/runtime.js';
import {
  chain,
  device,
  ensureRule,
  inboundChain,
  marks,
  matchMacAddress,
  toBlock,
} from './netfilter.js';
import type { PeerRules } from './netfilter.js';

/** An unassigned group ID that also exists with a rootless engine. */
const tunnelGroup = 64_990;
const markTunnel = `-m owner --gid-owner ${tunnelGroup} -j CONNMARK --set-xmark ${marks.tunnel}`;

/**
 * The command prefix of the tunnel for published ports. Only its group tells its connections from those
 * of the node's programs. They are marked from the start, because a fault may find them idle.
 */
export const tunnelWrapper = [
  'sh',
  '-c',
  `${ensureRule('mangle', '-A', `OUTPUT ${markTunnel}`)}
exec setpriv --regid ${tunnelGroup} --keep-groups "$@"`,
  'sh',
];

/** Some of the rules return from their chain, so they must come last. */
export function lossRules(rules: readonly PeerRules[], nodeAddress: string): readonly string[] {
  return [
    ...rules.flatMap((rule) => [
      ...tunnelRules(rule),
      ...directPortRules(rule),
      ...drop(`${chain} -o ${device} -d ${toBlock(rule)}`, rule.out),
      ...(rule.isHost === true ? drop(`${inboundChain} -s ${toBlock(rule)}`, rule.in) : []),
      ...forwardedRules(rule),
    ]),
    // The sender has already applied the loss to the packets for the node's own address.
    ...rules
      .filter(({ isHost }) => isHost !== true)
      .flatMap((rule) =>
        drop(`${inboundChain} ! -d ${nodeAddress}/32 ${matchMacAddress(rule.peer)}`, rule.in),
      ),
  ];
}

function tunnelRules({ published }: PeerRules): readonly string[] {
  if (published?.isTunneled !== true || ![published.in, published.out].some(isLossy)) return [];
  const matchDirection = `-m connmark --mark ${marks.tunnel} -m conntrack --ctdir`;
  return [
    // The user's saved rules may have replaced the rule of `tunnelWrapper`.
    `-A ${chain} ${markTunnel}`,
    ...drop(`${chain} ${matchDirection} ORIGINAL`, published.in),
    ...drop(`${inboundChain} ${matchDirection} REPLY`, published.out),
  ];
}

/** Gives published ports their own loss instead of the host's. */
function directPortRules(host: PeerRules): readonly string[] {
  const { published } = host;
  if (published === undefined) return [];
  const selectors = { in: `${inboundChain} -s`, out: `${chain} -d` };
  return (['in', 'out'] as const)
    .filter((direction) => isLossy(host[direction]) || isLossy(published[direction]))
    .flatMap((direction) =>
      published.directPorts.flatMap((port) => {
        // NAT may have changed the packet's own port to that of a container.
        const match = `${selectors[direction]} ${toBlock(host)} -p tcp -m conntrack --ctorigsrc ${host.peer} --ctorigdstport ${port}`;
        return [...drop(match, published[direction]), `-A ${match} -j RETURN`];
      }),
    );
}

function forwardedRules({ forwarded, in: incoming, out }: PeerRules): readonly string[] {
  if (forwarded === undefined) return [];
  const { subnet, ports } = forwarded;
  return ports.flatMap((port) => [
    ...drop(`${inboundChain} -i ${device} ! -s ${subnet} -p tcp --dport ${port}`, incoming),
    ...drop(`${chain} -o ${device} ! -d ${subnet} -p tcp --sport ${port}`, out),
  ]);
}

/** Drops each packet independently. (iptables-extensions(8), statistic) */
function drop(chainAndMatch: string, rule: LinkRule | undefined): readonly string[] {
  if (rule === undefined || !isLossy(rule)) return [];
  return [
    `-A ${chainAndMatch} -m statistic --mode random --probability ${rule.lossRatio.toFixed(6)} -j DROP`,
  ];
}

function isLossy(rule: LinkRule | undefined): boolean {
  return (rule?.lossRatio ?? 0) > 0;
}
