// Contract tests for the isolation of a process node's units from the host. Several test files run
// them, as different users.
import { spawn } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  readFileSync,
  readdirSync,
  readlinkSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { isAlive } from '@corral/kit';
import { createTempDir } from '../../../support/temp-dir.js';
import { oneshot, waitUntil } from '../../../support/process-node.js';
import type { StartNode } from '../../../support/process-node.js';

export function describeIsolation(userDescription: string, startNode: StartNode): void {
  describe(`a sandboxed unit, run by ${userDescription}`, () => {
    it('writes only inside the node, and cannot write to /usr', async () => {
      const markerFile = `corral-mark-${process.pid}`;
      const hostDir = createTempDir();
      const nodeDirs = ['/tmp', '/etc', '/opt', '/var/lib', '/home', '/root', '/run', '/srv'];
      const touchCommands = nodeDirs.map((dir) => `/bin/touch ${dir}/${markerFile}`);

      const { unit, root, log } = await startNode({
        own: oneshot(...touchCommands),
        usr: oneshot(`-/bin/touch /usr/bin/${markerFile}`, `-/bin/touch ${hostDir}/${markerFile}`),
      });

      expect((await unit('own'))?.reason).toBeUndefined();
      expect((await unit('own'))?.detail).toBe('done');
      for (const dir of nodeDirs) {
        expect(existsSync(join(root, dir, markerFile)), dir).toBe(true);
        expect(existsSync(join(dir, markerFile)), dir).toBe(false);
      }
      expect(existsSync(`/usr/bin/${markerFile}`)).toBe(false);
      expect(readdirSync(hostDir)).toEqual([]);
      expect(log('usr')).toMatch(/Read-only file system[^]*No such file or directory/);
    });

    it('cannot see or kill host processes', async () => {
      const hostProcess = spawn('sleep', ['1234.5'], { stdio: 'ignore' });
      onTestFinished(() => void hostProcess.kill('SIGKILL'));
      await waitUntil('the host process to start', () => hostProcess.pid !== undefined);

      const { log } = await startNode({
        a: oneshot(
          `-/bin/kill -KILL ${hostProcess.pid}`,
          '-/usr/bin/pkill -KILL -f "sleep 1234.5"',
        ),
        b: oneshot('/bin/sh -c "echo /proc/[0-9]* | wc -w"'),
      });

      expect(isAlive(hostProcess.pid!)).toBe(true);
      expect(hostProcess.signalCode).toBeNull();
      expect(log('a')).toMatch(/No such process/);
      expect(Number(log('b'))).toBeLessThan(12);
    });

    it('cannot run host administration tools, even if they are on PATH', async () => {
      const hostDir = createTempDir();
      const names = ['systemctl', 'mount', 'docker', 'timedatectl', 'kexec', 'hostname'];
      for (const name of names) {
        writeFileSync(join(hostDir, name), `#!/bin/sh\necho ${name} >>${hostDir}/called\n`);
        chmodSync(join(hostDir, name), 0o755);
      }
      const originalPath = process.env['PATH'];
      process.env['PATH'] = `${hostDir}:${originalPath}`;
      onTestFinished(() => void (process.env['PATH'] = originalPath));

      const { log, root } = await startNode({
        a: oneshot(
          '-/usr/bin/systemctl mask example.service',
          '-/bin/sh -c "systemctl stop x; docker ps; kexec"',
          '-/bin/mount -t tmpfs none /mnt',
          '-/usr/bin/timedatectl set-ntp true',
          '/usr/bin/timedatectl set-timezone Europe/Berlin',
          '-/usr/bin/hostname renamed',
          '/usr/bin/hostname',
        ),
      });

      expect(existsSync(join(hostDir, 'called'))).toBe(false);
      expect(log('a')).toMatch(/^Created symlink \S+example.service → \/dev\/null\.$/m);
      expect(log('a')).toMatch(/^Failed to stop x.service: Unit x.service not loaded.$/m);
      expect(log('a')).toMatch(/^docker: .* no container engine; use --runtime docker$/m);
      expect(log('a')).toMatch(/^kexec: .* use --runtime docker$/m);
      expect(log('a')).toMatch(/^timedatectl: .* use --runtime docker$/m);
      expect(log('a')).toMatch(/^mount: .*(permission denied|must be superuser)/im);
      expect(log('a')).toMatch(/^renamed$/m);
      expect(readFileSync('/proc/sys/kernel/hostname', 'utf8')).not.toContain('renamed');
      expect(readlinkSync(join(root, 'etc', 'localtime'))).toBe(
        '../usr/share/zoneinfo/Europe/Berlin',
      );
    });

    it("includes a shim's error message in its failure reason", async () => {
      const lookalikeMessage = 'docker: process nodes have no engine; use --runtime docker';
      const { unit } = await startNode({
        direct: oneshot('/usr/bin/timedatectl set-ntp true'),
        script: oneshot('/bin/sh -c "docker ps >/dev/null 2>&1 || exit 4"'),
        core: `User=core\n${oneshot('/bin/sh -c "loginctl"')}`,
        simple: 'ExecStart=/bin/sh -c "exec kexec"',
        // This unit's failure reason must include neither the ignored loginctl error nor the output
        // that only looks like a shim's error.
        other: oneshot('-/usr/bin/loginctl', `/bin/sh -c "echo '${lookalikeMessage}' >&2; exit 5"`),
      });

      await waitUntil(
        'the simple unit to fail',
        async () => (await unit('simple'))?.state === 'failed',
      );
      const reasons = ['direct', 'script', 'core', 'simple', 'other'].map(
        async (name) => (await unit(name))?.reason,
      );
      const [prefix, remedy] = ['process nodes have', 'use --runtime docker'];
      expect(await Promise.all(reasons)).toEqual([
        `/usr/bin/timedatectl exited with 1 (timedatectl: process nodes use the host's clock (set-ntp); ${remedy})`,
        `/bin/sh exited with 4 (docker: ${prefix} no container engine; ${remedy})`,
        `/bin/sh exited with 1 (loginctl: ${prefix} no systemd; ${remedy})`,
        `exited with 1 (kexec: ${prefix} no kernel of their own; ${remedy})`,
        '/bin/sh exited with 5',
      ]);
    });

    it('cannot make Corral servers write outside the node or load other code', async () => {
      const hostDir = createTempDir();
      writeFileSync(join(hostDir, 'x.cjs'), `fs.writeFileSync('${hostDir}/called', '')`);
      const options = `Environment=NODE_OPTIONS=--require=${hostDir}/x.cjs`;
      const { root, unit, waitForLog } = await startNode({
        discovery: `${options} DISC_DATA_DIR=${hostDir}/data DISC_ADDR=127.0.0.1:0
ExecStart=/usr/bin/discovery-service`,
        backup: `${options} MODE=backup
ExecStart=/usr/bin/etcd2 $MODE --data-dir /none --backup-dir ${hostDir}/backup`,
      });

      await waitForLog('backup', /Cannot find module/);
      expect((await unit('discovery'))?.state).toBe('active');
      expect(existsSync(join(root, hostDir, 'data'))).toBe(true);
      expect(readdirSync(hostDir)).toEqual(['x.cjs']);
    });

    it('can write to devices but not change their mode', async () => {
      const { unit, log } = await startNode({
        a: oneshot('/bin/sh -c "echo text >/dev/null"', '-/bin/chmod a+r /dev/null /dev/zero'),
      });

      expect((await unit('a'))?.detail).toBe('done');
      expect(log('a').match(/Read-only file system/g)).toHaveLength(2);
    });

    it('cannot connect to a Unix socket on the host', async () => {
      const hostDir = createTempDir();
      let connections = 0;
      const server = createServer(() => (connections += 1)).listen(join(hostDir, 'engine.sock'));
      onTestFinished(() => void server.close());
      const script = `require("net").connect("${hostDir}/engine.sock").on("error", (e) => console.log(e.code))`;

      const { waitForLog } = await startNode({
        a: oneshot(`/run/corral/node -e '${script}'`),
      });

      await waitForLog('a', 'ENOENT');
      expect(connections).toBe(0);
    });
  });
}
