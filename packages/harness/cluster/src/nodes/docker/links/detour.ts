// Routes the packets with `marks.detour` through a veth pair, and back into the same node. Does no I/O.
//
// A packet stays charged to its socket until some IP stack receives it, and TCP allows a socket only
// about two such packets (TCP Small Queues). Without the detour, a node that delays its own packets
// would therefore send only two of them per delay.
import { marks } from './netfilter.js';

const entryDevice = 'corral-out';
export const returnDevice = 'corral-back';
/** Without ARP, a device sends to its own MAC address, so both have the same one. */
const macAddress = '02:00:00:00:00:01';
const routingTable = 49_152;
const routingRule = `pref 1 iif lo fwmark ${marks.detour} lookup ${routingTable}`;

/**
 * An idempotent shell script. The routing rule comes last, so a failure leaves packets on their usual
 * route. The reverse path filter rejects all packets of a device that has no address.
 */
export const addDetourScript = `ip rule show 2>/dev/null | grep -qw ${routingTable} || {
  ip link add ${entryDevice} address ${macAddress} type veth peer name ${returnDevice} address ${macAddress} &&
  ip link set ${entryDevice} arp off up && ip link set ${returnDevice} arp off up &&
  ip address add 127.0.0.254/32 dev ${returnDevice} &&
  (cd /proc/sys/net/ipv4/conf/${returnDevice} && echo 1 >accept_local && echo 1 >forwarding && echo 2 >rp_filter) &&
  ip route add default dev ${entryDevice} table ${routingTable} &&
  ip rule add ${routingRule}
}`;

export const removeDetourScript = `ip rule del ${routingRule} 2>/dev/null
ip link del ${entryDevice} 2>/dev/null`;
