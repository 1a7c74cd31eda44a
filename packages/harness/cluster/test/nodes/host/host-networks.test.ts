// Tests the parsers of routing tables, which must omit the default route and its substitutes.
import { formatSubnet } from '@corral/flannel/subnet';
import { expect, it } from 'vitest';
import {
  parseIpRoutes,
  parseNetstatRoutes,
  parseProcRoutes,
} from '../../../src/nodes/host/host-networks.js';

const ipRoutes = `default via 192.168.1.1 dev eth0
128.0.0.0/1 dev tun0
10.0.0.0/8 dev tun0 table 52
172.16.0.0/12 proto static
\tnexthop via 10.0.0.1 dev tun0 weight 1
192.168.7.9 via 192.168.1.1 dev eth0
broadcast 192.168.1.255 dev eth0 table local
`;
const procRoutes = `Iface Destination Gateway Flags RefCnt Use Metric Mask MTU Window IRTT
eth0 00000000 0101A8C0 0003 0 0 0 00000000 0 0 0
tun0 0000000A 00000000 0001 0 0 0 000000FF 0 0 0
tun0 000010AC 00000000 0001 0 0 0 0000F0FF 0 0 0
eth0 0907A8C0 0101A8C0 0007 0 0 0 FFFFFFFF 0 0 0
`;
const netstatRoutes = `Internet:
Destination  Gateway      Flags  Netif Expire
default      192.168.1.1  UGScg  eth0
128.0/1      10.0.0.1     UGSc   tun0
10           10.0.0.1     UGSc   tun0
172.16/12    10.0.0.1     UGSc   tun0
192.168.7.9  192.168.1.1  UGHS   eth0
`;

it.each([
  ['ip route', parseIpRoutes, ipRoutes],
  ['/proc/net/route', parseProcRoutes, procRoutes],
  ['netstat', parseNetstatRoutes, netstatRoutes],
])('reads the specific routes from %s', (_source, parse, text) => {
  expect(parse(text).map(({ range, device }) => `${formatSubnet(range)} ${device}`)).toEqual([
    '10.0.0.0/8 tun0',
    '172.16.0.0/12 tun0',
    '192.168.7.9/32 eth0',
  ]);
});
