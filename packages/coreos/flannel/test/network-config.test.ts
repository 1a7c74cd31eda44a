import { describe, expect, it } from 'vitest';
import { parseNetworkConfig } from '../src/network-config.js';
import { formatAddress, formatSubnet } from '../src/subnet.js';

const describeConfig = (fields: object): string => {
  const config = parseNetworkConfig(JSON.stringify(fields));
  const range = `${formatAddress(config.subnetMin)} to ${formatAddress(config.subnetMax)}`;
  return `${formatSubnet(config.network)}: /${config.subnetLength} from ${range}`;
};

describe('parseNetworkConfig', () => {
  it.each([
    [{ Network: '10.1.0.0/16' }, '10.1.0.0/16: /24 from 10.1.1.0 to 10.1.255.0'],
    [{ Network: '10.1.2.3/16' }, '10.1.0.0/16: /24 from 10.1.1.0 to 10.1.255.0'],
    [{ Network: '10.1.2.0/24' }, '10.1.2.0/24: /25 from 10.1.2.128 to 10.1.2.128'],
    [{ Network: '10.1.2.0/29' }, '10.1.2.0/29: /30 from 10.1.2.4 to 10.1.2.4'],
    [
      { Network: '240.0.0.0/8', SubnetLen: 30 },
      '240.0.0.0/8: /30 from 240.0.0.4 to 240.255.255.252',
    ],
    [
      { Network: '10.0.0.0/8', SubnetLen: 20, SubnetMin: '10.10.0.0', SubnetMax: '10.99.0.0' },
      '10.0.0.0/8: /20 from 10.10.0.0 to 10.99.0.0',
    ],
    [
      { Network: '10.1.0.0/16', SubnetLen: 16, SubnetMin: '10.1.0.0' },
      '10.1.0.0/16: /16 from 10.1.0.0 to 10.1.0.0',
    ],
  ])('parses %j as %s', (fields, expected) => {
    expect(describeConfig(fields)).toBe(expected);
  });

  it('matches field names case-insensitively, and ignores unknown fields', () => {
    const fields = { network: '10.1.0.0/16', SUBNETLEN: 25, subnetMin: null, EnableIPv6: true };
    expect(describeConfig(fields)).toBe('10.1.0.0/16: /25 from 10.1.0.128 to 10.1.255.128');
  });

  it('defaults to the vxlan backend, as current flannel does', () => {
    const backendTypeFor = (fields: object): string =>
      parseNetworkConfig(JSON.stringify({ Network: '10.1.0.0/16', ...fields })).backendType;
    expect([
      backendTypeFor({}),
      backendTypeFor({ Backend: { type: 'alloc' } }),
      backendTypeFor({ Backend: {} }),
    ]).toEqual(['vxlan', 'alloc', '']);
  });

  it.each([
    [{ SubnetLen: 15 }, 'HostSubnet is larger network than Network'],
    [{ SubnetLen: 31 }, 'SubnetLen must be less than /31'],
    [{ Network: '10.1.0.0/30' }, 'The subnet of a node in 10.1.0.0/30 must be less than /31'],
    [{ SubnetLen: '24' }, 'SubnetLen is "24", but must be a prefix length such as 24'],
    [{ SubnetMin: '10.2.0.0' }, 'SubnetMin is not in the range of the Network'],
    [{ SubnetMax: '10.0.255.0' }, 'SubnetMax is not in the range of the Network'],
    [{ SubnetMin: '10.1.2.3' }, 'SubnetMin is not on a SubnetLen boundary: 10.1.2.3'],
    [
      { SubnetMin: '10.1.9.0', SubnetMax: '10.1.8.0' },
      'there is no subnet of length 24 from 10.1.9.0 to 10.1.8.0',
    ],
    [{ SubnetLen: 16 }, 'there is no subnet of length 16 from 10.2.0.0 to 10.1.0.0'],
    [{ Network: undefined }, 'Network is missing. Set it to a network such as 10.1.0.0/16'],
    [
      { Network: 'fd00::/64' },
      'Network is "fd00::/64", but must be an IPv4 network such as 10.1.0.0/16',
    ],
    [{ SubnetMin: 7 }, 'SubnetMin is 7, but must be an IPv4 address'],
    [{ Backend: 'alloc' }, 'Backend is not a JSON object'],
    [{ Backend: { Type: 1 } }, 'Backend.Type is 1, but must be a string'],
  ])('rejects a configuration with %j', (fields, message) => {
    expect(() => describeConfig({ Network: '10.1.0.0/16', ...fields })).toThrow(
      expect.objectContaining({ code: 'E_NETWORK_CONFIG', message }),
    );
  });

  it('rejects invalid JSON, and JSON that is not an object', () => {
    expect(() => describeConfig([])).toThrow('the configuration is not a JSON object');
    expect(() => parseNetworkConfig("{Network: '10.1.0.0/16'}")).toThrow(
      /^it is not valid JSON: .*1/,
    );
  });
});
