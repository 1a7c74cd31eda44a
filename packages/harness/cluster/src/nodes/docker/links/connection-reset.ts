// Shell scripts that reset the connections of all programs on a node. Does no I/O.
import type { NodePlan } from '../../../model/plan/cluster-plan.js';

/** The exit code of `resetScript` if some connections survived. */
export const resetFailedCode = 3;

/** A shell script that prints the flannel subnet, at which other nodes reach this node's containers. */
export const flannelSubnetScript =
  "sed -n 's/^FLANNEL_SUBNET=//p' /run/flannel/subnet.env 2>/dev/null; true";

/**
 * Lists the addresses at which a node may be connected to `peer`, for use in `resetScript`. The last entry is
 * a shell command substitution.
 */
export function listDestinations(peer: NodePlan, peerSubnet: string): readonly string[] {
  return [
    peer.address,
    // Include the local ports that are redirected to the peer (see container/member-routes.ts), because a
    // redirected socket still shows the local address that was dialed.
    ...Object.values(peer.proxyPorts ?? {}).map((port) => `127.0.0.1:${port}`),
    ...(/^[\d.]+\/\d+$/.test(peerSubnet) ? [peerSubnet] : []),
    // Also look up the peer's subnets in the routing table, because a peer that is paused or down cannot
    // report them.
    `$(routed_subnets ${peer.address})`,
  ];
}

/** A shell function that prints the subnets that are routed to a node, directly or through VXLAN. */
const routedSubnetsFunction = `routed_subnets() {
  { bridge fdb show; ip -4 neigh show; ip -4 route show; } | awk -v peer=$1 '
    $4 == "dst" && $5 == peer { macs[$1] }
    $4 == "lladdr" && $5 in macs { gateways[$1] }
    $2 == "via" && $1 != "default" && ($3 == peer || $3 in gateways) { print $1 }'
}`;

/**
 * Returns a shell script that makes the kernel close a node's connections to any of the
 * `destinations`. It also closes those of the node's containers, which have their own network
 * namespaces. ss(8) reports no error if the kernel lacks this feature, so the script checks that
 * the old connections are gone. New connections use other ports and do not affect that check.
 */
export function resetScript(destinations: readonly string[]): string {
  return `${routedSubnetsFunction}
filter=$(printf ' or dst %s' ${destinations.join(' ')})
sockets() { nsenter --net=/proc/self/fd/3 ss "$@" "( \${filter# or } )"; }
list() { sockets -Htn state established | awk '{ print $3, $4 }'; }
code=0
last=
# Any process may exit meanwhile, so try each one of a namespace until the namespace is open.
for entry in $(stat -Lc %i:%n /proc/[0-9]*/ns/net 2>/dev/null | sort); do
  [ "\${entry%:*}" != "$last" ] && command exec 3<"\${entry#*:}" || continue
  last=\${entry%:*}
  before=$(list)
  sockets -K >/dev/null
  [ -n "$before" ] || continue
  ! list | grep -qxF -- "$before" || code=${resetFailedCode}
done
exit $code`;
}
