// Tests -convert-netconf, which applies the data source's network configuration together with the
// cloud-config.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { runProgram } from './support/program.js';
import { put, temporaryFolder, textOf } from './support/temporary.js';

/** Creates a config drive with the given network configuration, and returns its path. */
function writeDrive(folder: string, network: string): string {
  const drive = join(folder, 'drive');
  const files = {
    'latest/meta_data.json': '\ufeff{"network_config": {"content_path": "/content/0000"}}',
    'latest/user_data': '#cloud-config\nhostname: n1\n',
    'content/0000': network,
  };
  for (const [name, text] of Object.entries(files)) put(drive, `openstack/${name}`, text);
  return drive;
}

it('applies the network configuration of a config drive together with its cloud-config', async () => {
  using folder = temporaryFolder();
  const drive = writeDrive(folder.path, 'iface eth0 inet dhcp\n');
  const root = join(folder.path, 'root');

  const words = [`-from-configdrive=${drive}`, '-convert-netconf=debian', `-root=${root}`];
  const { code, stderr } = await runProgram(words);

  expect(code, stderr).toBe(0);
  expect(textOf(root, 'run/systemd/network/00-eth0.network')).toBe(
    '[Match]\nName=eth0\n\n[Network]\nDHCP=true\n',
  );
  expect(textOf(root, 'etc/hostname')).toBe('n1\n');
  expect(stderr).toContain('run: ip link set dev eth0 down\n');
});

it('changes nothing if the network configuration is invalid or missing', async () => {
  using folder = temporaryFolder();
  const drive = writeDrive(folder.path, 'iface eth0 inet ppp\n');
  const root = join(folder.path, 'root');
  const file = join(drive, 'openstack/latest/user_data');

  const words = ['-convert-netconf=debian', `-root=${root}`];
  const wrong = await runProgram([`-from-configdrive=${drive}`, ...words]);
  const none = await runProgram([`-from-file=${file}`, ...words]);

  expect([wrong.code, none.code]).toEqual([1, 1]);
  expect(wrong.stderr).toContain('Failed to generate interfaces: invalid config method "ppp"\n');
  expect(none.stderr).toContain(
    'Failed to generate interfaces: the data source has no network configuration\n',
  );
  expect(existsSync(root)).toBe(false);
});
