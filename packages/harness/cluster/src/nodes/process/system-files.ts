// Writes the files that an operating system would provide to a process node: unit files, accounts,
// and other system files.
import { existsSync, mkdirSync, writeFileSync, renameSync, chownSync } from 'node:fs';
import { dirname } from 'node:path';
import { shippedFiles, shippedUnits } from '@corral/images/shipped';
import { resolveInRoot, writeVendorUnit } from '@corral/units';

/** The users and groups of a stock CoreOS node, with CoreOS's IDs. */
const accounts = {
  '/etc/passwd': `root:x:0:0:root:/root:/bin/bash
bin:x:1:1:bin:/bin:/bin/false
daemon:x:2:2:daemon:/sbin:/bin/false
sshd:x:204:204:sshd:/var/empty:/sbin/nologin
etcd:x:232:232:etcd:/dev/null:/sbin/nologin
fleet:x:253:253:fleet:/dev/null:/sbin/nologin
core:x:500:500:CoreOS Admin:/home/core:/bin/bash
nobody:x:65534:65534:nobody:/var/empty:/bin/false
`,
  '/etc/group': `root:x:0:root
bin:x:1:root,bin,daemon
daemon:x:2:root,bin,daemon
adm:x:4:root,adm,daemon
tty:x:5:
wheel:x:10:root,core
users:x:100:
sudo:x:150:core
sshd:x:204:
etcd:x:232:
docker:x:233:core
systemd-journal:x:248:core
fleet:x:253:core
core:x:500:
nogroup:x:65533:
nobody:x:65534:
`,
};

/** Creates the node's /etc/passwd, /etc/group and /home/core. Existing files are not overwritten. */
export function writeAccounts(root: string): void {
  writeMissing(root, accounts);
  const home = resolveInRoot(root, '/home/core');
  if (existsSync(home)) return;
  mkdirSync(home, { recursive: true });
  try {
    chownSync(home, 500, 500);
  } catch {
    // Ignore the error. If this user may not chown, the node has only one UID, which serves as both
    // core and root.
  }
}

export function writeShippedUnits(root: string): void {
  for (const [name, text] of Object.entries(shippedUnits)) {
    // Drop LimitNOFILE, because Node.js raises its open-file limit to the user's maximum by itself.
    writeVendorUnit(root, name, text.replace(/^LimitNOFILE=.*\n/m, ''));
  }
}

/**
 * Writes the system files that Corral ships, and `nodeFiles`, to the node's root. Existing files are not
 * overwritten.
 */
export function writeShippedFiles(root: string, nodeFiles: Readonly<Record<string, string>>): void {
  writeMissing(root, { ...shippedFiles, ...nodeFiles });
}

function writeMissing(root: string, files: Readonly<Record<string, string>>): void {
  for (const [path, text] of Object.entries(files)) {
    if (!existsSync(resolveInRoot(root, path))) writeInRoot(root, path, text);
  }
}

/**
 * Writes a file in the node's root. Symlinks are resolved within `root`, because a unit may have created one
 * anywhere.
 */
export function writeInRoot(root: string, path: string, text: string): void {
  const target = resolveInRoot(root, path);
  mkdirSync(dirname(target), { recursive: true });
  writeFileSync(target, text);
}

/** Replaces a file under `root` atomically. */
export function replaceInRoot(root: string, path: string, text: string): void {
  const tempPath = `${path}.new`;
  writeInRoot(root, tempPath, text);
  renameSync(resolveInRoot(root, tempPath), resolveInRoot(root, path));
}
