// Sets up the detour: a route that sends the packets marked with `marks.detour` through a veth pair, and back
// into the same node. Does no I/O.
//
// The kernel counts a sent packet against its socket until some IP stack receives it, and TCP allows a socket
// only about two such packets (TCP Small Queues). Without the detour, a node that delays its own packets
// could therefore send only two packets per delay period.
import { marks } from './netfilter.js';

const entryDevice = 'corral-out';
export const returnDevice = 'corral-back';
/**
 * Both ends of the veth pair have this MAC address, because a device with ARP turned off sends to its own
 * address.
 */
const macAddress = '02:00:00:00:00:01';
const routingTable = 49_152;
const routingRule = `pref 1 iif lo fwmark ${marks.detour} lookup ${routingTable}`;

/**
 * An idempotent shell script that creates the veth pair and its route. The routing rule is added last, so
 * that packets keep their usual route if a step fails. The return device gets an IP address, because the
 * reverse path filter rejects all packets of a device without one.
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
