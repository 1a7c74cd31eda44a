// Tests that each cloud provider's network configuration is converted to the same systemd-networkd
// units as the original coreos-cloudinit produces.
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { CloudinitError } from '../../src/read/errors.js';
import { convertNetconf, netconfFormats } from '../../src/netconf/index.js';
import type { NetconfFormat } from '../../src/netconf/index.js';

/**
 * Converts `network`, and renders the result as text: the files, the interfaces to take down, the
 * kernel modules and the problems.
 */
function convertToText(converter: NetconfFormat, network: unknown): string {
  const { files, interfaces, modules, problems } = convertNetconf(converter, network);
  return [
    ...files.map(({ name, content }) => `== ${name}\n${content}`),
    `down: ${interfaces.join(' ')}\n`,
    ...modules.map(({ name, options }) => `module: ${[name, ...options].join(' ')}\n`),
    ...problems.map((problem) => `problem: ${problem}\n`),
  ].join('');
}

/** Test cases: a title, the converter, its input and the expected output. */
const providerCases: readonly [string, NetconfFormat, unknown, string][] = [
  [
    'a VLAN on a bond of two network cards',
    'debian',
    `# written by the provider
auto lo bond0
iface lo inet loopback

iface bond0 inet static
  address 10.1.2.3
  netmask 255.255.255.0
  gateway 10.1.2.1
  dns-nameservers 192.0.2.53 \\
    2001:DB8::1
  post-up route add -net 10.176.0.0 netmask 255.240.0.0 gw 10.1.2.2
  post-up route add -net 10.200.0.9/13 gw 10.1.2.2
  bond-slaves eth0 \\
    eth1
  bond-mode 4
  bond-miimon 100

iface vlan7 inet dhcp
  hwaddress ether AA-BB-CC-DD-EE-0F
  vlan_raw_device bond0
`,
    `== 01-bond0.netdev
[NetDev]
Kind=bond
Name=bond0

[Bond]
miimon=100
mode=4
== 01-bond0.network
[Match]
Name=bond0

[Network]
VLAN=vlan7
DNS=192.0.2.53
DNS=2001:db8::1

[Address]
Address=10.1.2.3/24

[Route]
Destination=0.0.0.0/0
Gateway=10.1.2.1

[Route]
Destination=10.176.0.0/12
Gateway=10.1.2.2

[Route]
Destination=10.200.0.0/13
Gateway=10.1.2.2
== 02-eth0.network
[Match]
Name=eth0

[Network]
Bond=bond0
== 02-eth1.network
[Match]
Name=eth1

[Network]
Bond=bond0
== 00-vlan7.netdev
[NetDev]
Kind=vlan
Name=vlan7
MACAddress=aa:bb:cc:dd:ee:0f

[VLAN]
Id=7
== 00-vlan7.network
[Match]
Name=vlan7

[Network]
DHCP=true
down: bond0 eth0 eth1 vlan7
module: 8021q
module: bonding miimon=100 mode=4
`,
  ],
  [
    'unsupported options',
    'debian',
    `iface eth0.5 inet static
address 10.0.0.1
netmask 255.0.0.0
gateway none
dns-nameservers here
post-up route add default gw 10.0.0.2
post-up echo hello`,
    `== 00-eth0.5.netdev
[NetDev]
Kind=vlan
Name=eth0.5

[VLAN]
Id=5
== 00-eth0.5.network
[Match]
Name=eth0.5

[Network]

[Address]
Address=10.0.0.1/8
down: eth0.5
module: 8021q
problem: interface eth0.5: "gateway none" is not supported and is ignored
problem: interface eth0.5: "post-up route add default gw 10.0.0.2" is not supported and is ignored
problem: interface eth0.5: "dns-nameservers here" is not supported and is ignored
problem: VLAN eth0.5 has no parent interface: specify one with vlan_raw_device
`,
  ],
  [
    'a file without interfaces',
    'debian',
    '\n# nothing\n',
    `down: 
`,
  ],
  [
    'network cards identified by MAC address',
    'digitalocean',
    {
      dns: { nameservers: ['192.0.2.53'] },
      interfaces: {
        public: [
          {
            mac: '04:01:2A:0F:2A:01',
            ipv4: { ip_address: '192.0.2.10', netmask: '255.255.240.0', gateway: '192.0.2.1' },
            ipv6: { ip_address: '2001:db8:0:0::2', cidr: 64, gateway: '2001:db8::1' },
            anchor_ipv4: { ip_address: '10.17.0.5', netmask: '255.255.0.0' },
          },
        ],
        private: [
          { mac: '04:01:2a:0f:2a:02', ipv4: { ip_address: '10.0.0.2', netmask: '255.0.0.0' } },
        ],
      },
    },
    `== 00-04:01:2a:0f:2a:01.network
[Match]
MACAddress=04:01:2a:0f:2a:01

[Network]
DNS=192.0.2.53

[Address]
Address=192.0.2.10/20

[Address]
Address=2001:db8::2/64

[Address]
Address=10.17.0.5/16

[Route]
Destination=0.0.0.0/0
Gateway=192.0.2.1

[Route]
Destination=::/0
Gateway=2001:db8::1

[Route]
Destination=0.0.0.0/0
== 00-04:01:2a:0f:2a:02.network
[Match]
MACAddress=04:01:2a:0f:2a:02

[Network]

[Address]
Address=10.0.0.2/8
down: 
`,
  ],
  [
    'a bond of all network cards',
    'packet',
    {
      hostname: 'node',
      network: {
        interfaces: [
          { name: 'eth0', mac: '0C:C4:7A:E5:43:62' },
          { name: 'eth1', mac: '0c:c4:7a:e5:43:63' },
        ],
        addresses: [
          {
            address_family: 4,
            public: true,
            address: '192.0.2.3',
            netmask: '255.255.255.254',
            gateway: '192.0.2.2',
          },
          {
            address_family: 6,
            public: true,
            address: '2001:db8::3',
            netmask: 'ffff:ffff:ffff:ffff:ffff:ffff:ffff:fffe',
            gateway: '2001:db8::2',
          },
          {
            address_family: 4,
            address: '10.99.0.1',
            netmask: '255.255.255.254',
            gateway: '10.99.0.0',
          },
        ],
      },
    },
    `== 00-eth0.network
[Match]
Name=eth0

[Network]
Bond=bond0
DNS=8.8.8.8
DNS=8.8.4.4
== 01-eth1.network
[Match]
Name=eth1

[Network]
Bond=bond0
DNS=8.8.8.8
DNS=8.8.4.4
== 00-bond0.netdev
[NetDev]
Kind=bond
Name=bond0
MACAddress=0c:c4:7a:e5:43:62

[Bond]
DownDelaySec=.2
LACPTransmitRate=fast
MIIMonitorSec=.2
Mode=802.3ad
UpDelaySec=.2
== 00-bond0.network
[Match]
Name=bond0
MACAddress=0c:c4:7a:e5:43:62

[Network]
DNS=8.8.8.8
DNS=8.8.4.4

[Address]
Address=192.0.2.3/31

[Address]
Address=2001:db8::3/127

[Address]
Address=10.99.0.1/31

[Route]
Destination=0.0.0.0/0
Gateway=192.0.2.2

[Route]
Destination=::/0
Gateway=2001:db8::2

[Route]
Destination=10.0.0.0/8
Gateway=10.99.0.0
down: eth0 eth1 bond0
module: bonding DownDelaySec=.2 LACPTransmitRate=fast MIIMonitorSec=.2 Mode=802.3ad UpDelaySec=.2
`,
  ],
  [
    'interfaces up to the first gap in their numbering',
    'vmware',
    {
      'dns.server.0': '192.0.2.53',
      'dns.server.2': 'after the gap',
      'dns.domain.0': 'example.com',
      'dns.domain.1': 'example.org',
      'interface.0.name': 'ens192',
      'interface.0.ip.0.address': '10.0.0.100/24',
      'interface.0.ip.1.address': '2001:db8::100/64',
      'interface.0.route.0.gateway': '10.0.0.1',
      'interface.0.route.0.destination': '10.9.8.7/8',
      'interface.1.mac': '00:50:56:00:00:01',
      'interface.1.dhcp': 'yes',
      'interface.3.dhcp': 'yes',
    },
    `== 00-ens192.network
[Match]
Name=ens192

[Network]
Domains=example.com example.org
DNS=192.0.2.53

[Address]
Address=10.0.0.100/24

[Address]
Address=2001:db8::100/64

[Route]
Destination=10.0.0.0/8
Gateway=10.0.0.1
== 00-00:50:56:00:00:01.network
[Match]
MACAddress=00:50:56:00:00:01

[Network]
DHCP=true
down: ens192
`,
  ],
];

describe('convertNetconf', () => {
  it.each(providerCases)('converts %s (%s)', (_name, converter, network, text) => {
    expect(convertToText(converter, network)).toBe(text);
  });

  const staticStanza = 'iface eth0 inet static\naddress 10.0.0.1\nnetmask 255.0.0.0\n';
  it.each<[NetconfFormat, unknown, string]>([
    ['debian', 'address 10.0.0.1', 'missing stanza start "address 10.0.0.1"'],
    ['debian', 'auto', 'malformed stanza start "auto"'],
    ['debian', 'allow-hotplug eth0', 'unknown stanza "allow-hotplug"'],
    ['debian', 'iface eth0 inet', 'incorrect number of attributes'],
    ['debian', 'iface eth0 inet ppp', 'invalid config method "ppp"'],
    ['debian', 'iface eth0 inet static', 'malformed static network config for "eth0"'],
    ['debian', `${staticStanza}netmask 255.0.255.0`, 'malformed static network config for "eth0"'],
    ['debian', `${staticStanza}hwaddress ether x`, 'malformed hwaddress option for "eth0"'],
    ['debian', 'iface lan inet dhcp\nvlan_raw_device eth0', 'malformed vlan name "lan"'],
    ['debian', 'iface eth0.4095 inet dhcp', 'malformed vlan name "eth0.4095"'],
    ['debian', 'iface a/b inet dhcp', 'invalid interface name "a/b"'],
    [
      'debian',
      'iface a inet manual\nbond-slaves b\niface b inet manual\nbond-slaves a',
      'interfaces are stacked too deeply or in a cycle, including "b"',
    ],
    ['debian', {}, 'the network configuration is not a string'],
    ['debian', undefined, 'the data source has no network configuration'],
    [
      'digitalocean',
      { dns: { nameservers: ['x'] } },
      'could not parse "x" as nameserver IP address',
    ],
    ['digitalocean', digitaloceanMetadata({ ipv4: {} }), 'could not parse "" as IPv4 address'],
    [
      'digitalocean',
      digitaloceanMetadata({ ipv4: { ip_address: '10.0.0.1', netmask: '24' } }),
      'could not parse "24" as IPv4 mask',
    ],
    [
      'digitalocean',
      digitaloceanMetadata({ ipv4: { ip_address: '10.0.0.1', netmask: '255.0.0.0' } }),
      'could not parse "" as IPv4 gateway',
    ],
    [
      'digitalocean',
      digitaloceanMetadata({ ipv6: { ip_address: '10.0.0.1' } }),
      'could not parse "10.0.0.1" as IPv6 address',
    ],
    [
      'digitalocean',
      digitaloceanMetadata({ ipv6: { ip_address: '::1', cidr: 129 } }),
      'could not parse "129" as length of an IPv6 prefix',
    ],
    [
      'digitalocean',
      digitaloceanMetadata({ anchor_ipv4: { ip_address: 'x' } }),
      'could not parse "x" as anchor IPv4 address',
    ],
    ['digitalocean', digitaloceanMetadata({}), 'invalid MAC address'],
    [
      'digitalocean',
      digitaloceanMetadata({ mac: '00:11:22' }),
      'address 00:11:22: invalid MAC address',
    ],
    [
      'digitalocean',
      digitaloceanMetadata({ mac: 1 }),
      '"interfaces.public[0].mac" in the network configuration must be a string, but got 1',
    ],
    [
      'digitalocean',
      { interfaces: { public: {} } },
      '"interfaces.public" in the network configuration must be a list, but got {}',
    ],
    ['digitalocean', [], 'the network configuration must be an object, but got []'],
    ['packet', {}, 'the metadata has no network.interfaces'],
    ['packet', packetMetadata({ address: 'x' }), 'invalid IP address: x'],
    ['packet', packetMetadata({ address: '10.0.0.1' }), 'invalid netmask "" of 10.0.0.1'],
    [
      'packet',
      packetMetadata({ address: '10.0.0.1', netmask: '255.0.0.0', public: 'yes' }),
      '"network.addresses[0].public" in the network configuration must be true or false, but got "yes"',
    ],
    ['vmware', { 'dns.server.0': 'x' }, 'invalid nameserver: "x"'],
    ['vmware', { 'interface.0.dhcp': 'on' }, 'invalid DHCP option: "on"'],
    ['vmware', { 'interface.0.ip.0.address': '10.0.0.1' }, 'invalid address: "10.0.0.1"'],
    ['vmware', { 'interface.0.route.0.gateway': '10.0.0.1' }, 'missing destination key'],
    ['vmware', { 'interface.0.route.0.destination': '10.0.0.0/8' }, 'missing gateway key'],
    ['vmware', vmwareRoute('x', '10.0.0.0/8'), 'invalid gateway: "x"'],
    ['vmware', vmwareRoute('10.0.0.1', '10.0.0.0/33'), 'invalid CIDR address: 10.0.0.0/33'],
    [
      'vmware',
      { 'interface.0.dhcp': 'yes', 'interface.0.mac': 'x' },
      'error while parsing MAC address: address x: invalid MAC address',
    ],
    [
      'vmware',
      { 'interface.0.dhcp': 'yes', 'interface.0.name': 'a\n[Route]' },
      'invalid characters in "Name=a\\n[Route]"',
    ],
  ])('rejects invalid %s input: %j', (converter, network, message) => {
    expect(() => convertNetconf(converter, network)).toThrow(
      expect.objectContaining({ code: 'E_NETCONF', message }),
    );
  });

  it('returns files or throws a CloudinitError for any input', async () => {
    const token = fc.constantFrom(
      ...'auto iface inet static dhcp manual address netmask gateway 10.0.0.1 255.0.0.0 fe80::1'.split(
        ' ',
      ),
      ...'bond-slaves vlan_raw_device eth0 eth1 bond0 vlan7 eth0.3 hwaddress ether post-up route'.split(
        ' ',
      ),
      'add',
      '-net',
      'gw',
      '\n',
      '\n',
      '\\\n',
      'iface a inet dhcp\n',
      '\t',
      '/',
      '__proto__',
    );
    const text = fc.oneof(
      fc.uint8Array({ maxLength: 100 }).map((bytes) => Buffer.from(bytes).toString('latin1')),
      fc.array(token, { maxLength: 40 }).map((tokens) => tokens.join(' ')),
    );
    const input = fc.oneof(
      fc.record({ converter: fc.constant('debian' as const), network: text }),
      fc.record({ converter: fc.constantFrom(...netconfFormats), network: mutatedDocument() }),
    );
    await fc.assert(
      fc.property(input, ({ converter, network }) => {
        try {
          const { files } = convertNetconf(converter, network);
          expect(files.filter(({ name }) => name.includes('/'))).toEqual([]);
        } catch (error) {
          if (!(error instanceof CloudinitError)) throw error;
        }
      }),
      { numRuns: 500 },
    );
  });
});

function digitaloceanMetadata(card: object): unknown {
  return { interfaces: { public: [card] } };
}

function packetMetadata(address: object): unknown {
  return { network: { interfaces: [{ name: 'eth0' }], addresses: [address] } };
}

function vmwareRoute(gateway: string, destination: string): unknown {
  return {
    'interface.0.route.0.gateway': gateway,
    'interface.0.route.0.destination': destination,
  };
}

/** Generates a copy of a random input from `providerCases`, with one of its values replaced at random. */
function mutatedDocument(): fc.Arbitrary<unknown> {
  const source = fc.constantFrom(...providerCases.map(([, , network]) => network));
  const value = fc.oneof(fc.jsonValue(), fc.constantFrom('10.0.0.1', '::1', '255.0.0.0', null));
  return fc.tuple(source, fc.nat(), value).map(([network, targetIndex, replacement]) => {
    let visitCount = 0;
    const copy: unknown = JSON.parse(JSON.stringify(network), (_key, originalValue: unknown) => {
      visitCount += 1;
      return visitCount === (targetIndex % 60) + 1 ? replacement : originalValue;
    });
    return copy;
  });
}
