// Tests the data sources that need special hardware or tools. When those are missing, the source
// must say so and suggest an alternative.
import { describe, expect, it } from 'vitest';
import type { ProgramResult } from '@corral/units';
import { applyOnMachine } from '../support/program.js';

/**
 * Runs the program on a fake machine whose firmware reports `product` as its product name.
 * `guestinfo` holds the VMware guestinfo keys. Omit it to simulate that vmware-rpctool is not
 * installed.
 */
function applyOnProduct(
  product: string,
  flag: string,
  guestinfo?: Readonly<Record<string, string>>,
) {
  const fakeResult = (line: string): ProgramResult => {
    const value = guestinfo?.[line.replace('vmware-rpctool info-get guestinfo.', '')];
    if (guestinfo === undefined) return { code: 127, output: 'spawn vmware-rpctool ENOENT' };
    return value === undefined
      ? { code: 1, output: 'No value found\n' }
      : { code: 0, output: `${value}\n` };
  };
  return applyOnMachine({ 'sys/class/dmi/id/product_name': `${product}\n` }, flag, fakeResult);
}

it.each([
  ['CloudSigma', '-from-cloudsigma-metadata', /on a serial port.*; pass the user-data with -from-/],
  ['Laptop', '-from-cloudsigma-metadata', /this machine is not a CloudSigma server/],
  ['Laptop', '-from-vmware-guestinfo', /not a VMware guest; pass .* -from-vmware-ovf-env=FILE/],
  ['VMware7,1', '-from-vmware-guestinfo', /needs vmware-rpctool from open-vm-tools; pass /],
])('fails immediately on a %s machine with %s', async (product, flag, expectedReason) => {
  const { code, stderr } = await applyOnProduct(product, flag);

  expect(code).toBe(1);
  expect(stderr).toMatch(expectedReason);
  expect(stderr).toMatch(/^No datasources available in time$/m);
});

describe('a VMware guest with vmware-rpctool', () => {
  const config = '#cloud-config\nwrite_files: [{path: /a, content: "$private_ipv4"}]';
  const keys = {
    hostname: 'guest',
    'coreos.config.data': config,
    'interface.0.name': 'ens192',
    'interface.0.role': 'private',
    'interface.0.ip.0.address': '10.0.0.1/8',
  };

  it('queries the guestinfo keys individually', async () => {
    const { tree } = await applyOnProduct('VMware7,1', '-from-vmware-guestinfo', keys);

    expect(tree).toContain('/a 644\n10.0.0.1==');
    expect(tree).toContain('/etc/hostname 644\nguest\n');
  });

  it('prefers the OVF environment to individual keys', async () => {
    const ovfEnv =
      '<Environment><PropertySection><Property key="guestinfo.hostname" value="ovf"/>' +
      '</PropertySection></Environment>';

    const { tree } = await applyOnProduct('VMware7,1', '-from-vmware-guestinfo', {
      ...keys,
      ovfEnv,
    });

    expect(tree).toContain('/etc/hostname 644\novf\n');
    expect(tree).not.toContain('/a 644');
  });
});
