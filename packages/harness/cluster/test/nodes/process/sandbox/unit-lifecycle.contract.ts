import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { isAlive } from '@corral/kit';
import {
  longSleep,
  findProcessesMounting,
  oneshot,
  findProcesses,
  waitUntil,
} from '../../../support/process-node.js';
import type { StartNode } from '../../../support/process-node.js';

/**
 * `etcdctl` is the command that test scripts use to run Corral's etcdctl. It must work whether or
 * not the host has its own.
 */
export function describeUnitLifecycle(
  userDescription: string,
  startNode: StartNode,
  etcdctl = '/usr/bin/etcdctl',
): void {
  describe(`a sandboxed unit and its processes, run by ${userDescription}`, () => {
    it('reports the exit code or signal of the program', async () => {
      const { unit } = await startNode({
        code: oneshot('/bin/sh -c "exit 7"'),
        signal: oneshot('/bin/sh -c "kill -USR1 $$$$"'),
        simple: 'ExecStart=/bin/sh -c "exit 143"',
        none: 'ExecStart=/opt/bin/none --word',
      });

      await waitUntil(
        'the simple unit to fail',
        async () => (await unit('simple'))?.state === 'failed',
      );
      expect((await unit('code'))?.reason).toBe('/bin/sh exited with 7');
      expect((await unit('signal'))?.reason).toBe('/bin/sh killed by SIGUSR1');
      expect((await unit('simple'))?.reason).toBe('exited with 143');
      expect((await unit('none'))?.reason).toContain('/opt/bin/none');
      expect((await unit('none'))?.state).toBe('failed');
    });

    it('gets exactly the configured arguments, environment and working directory', async () => {
      const { log } = await startNode({
        a: [
          'Type=oneshot',
          'WorkingDirectory=/var/log',
          `Environment="TEXT=it's a \\"b\\" \\\\ c" PATH=/usr/bin:/bin UID=9`,
          `ExecStart=/usr/bin/printf "<%%s>" "a b" "\${TEXT}" "" "'" '$$HOME' -x`,
          'ExecStart=/usr/bin/env',
          'ExecStart=@/bin/sh named -c "echo $$0; pwd; umask"',
          'UMask=0027',
        ].join('\n'),
      });

      expect(log('a')).toMatch(/^<a b><it's a "b" \\ c><><'><\$HOME><-x>/);
      expect(log('a')).toMatch(/^PATH=\/usr\/bin:\/bin$/m);
      expect(log('a')).toMatch(/^UID=9$/m);
      expect(log('a')).not.toMatch(/^(PWD|SHLVL|OLDPWD|_)=/m);
      expect(log('a')).toMatch(/^\/var\/log\n0027$/m);
    });

    it('gets SIGTERM according to `KillMode=`, and is given time to exit', async () => {
      const script =
        'trap "sleep 0.3; echo bye; exit 3" TERM; echo up; while :; do sleep 0.05; done';
      const { node, waitForLog } = await startNode({
        all: `ExecStart=/bin/sh -c '${script}'`,
        main: `KillMode=mixed\nExecStart=/bin/sh -c '(trap "echo child" TERM; while :; do sleep 0.05; done) & ${script}'`,
      });
      await waitForLog('all', 'up');
      await waitForLog('main', 'up');

      await node.stop();

      expect(await waitForLog('all', 'bye')).toMatch(/^up\n(Terminated\n)?bye\n$/);
      expect(await waitForLog('main', 'bye')).toBe('up\nbye\n');
    });

    it('has MAINPID set to the PID inside the sandbox', async () => {
      const { log } = await startNode({
        a: `ExecStart=/bin/sleep 1000\nExecStartPost=/bin/sh -c 'tr "\\\\0" " " </proc/$MAINPID/cmdline'`,
      });

      expect(log('a')).toBe('/bin/sleep 1000 \n');
    });

    it('is paused, resumed and killed with the node, including detached processes', async () => {
      const [mainCommand, detached] = [longSleep(), longSleep()];
      const { node, waitForLog } = await startNode({
        a: `ExecStart=/bin/sh -c 'setsid ${detached} & echo up; exec ${mainCommand}'`,
      });
      await waitForLog('a', 'up');
      await waitUntil(
        'both processes to start',
        () => findProcesses(mainCommand).length + findProcesses(detached).length === 2,
      );
      const [pid = 0] = findProcesses(mainCommand);
      const processState = (): string =>
        readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]![0]!;

      await node.pause();
      await waitUntil('the process to pause', () => processState() === 'T');
      await node.start();
      await waitUntil('the process to resume', () => processState() !== 'T');
      await node.kill();

      expect([...findProcesses(mainCommand), ...findProcesses(detached)].filter(isAlive)).toEqual(
        [],
      );
    });

    it('is restarted after a node restart or a SIGKILL', async () => {
      const mainCommand = longSleep();
      const { node } = await startNode({
        a: `Restart=always\nRestartSec=100ms\nExecStart=/bin/${mainCommand}`,
      });
      const isUp = (): boolean => findProcesses(`/bin/${mainCommand}`).length === 1;
      await waitUntil('the process to start', isUp);
      await node.kill();
      await node.start();
      await waitUntil('the process to restart', isUp);
      const [pid = 0] = findProcesses(`/bin/${mainCommand}`);
      const parentPid = Number(
        /^PPid:\s+(\d+)$/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1],
      );
      const children = readFileSync(`/proc/${parentPid}/task/${parentPid}/children`, 'utf8');
      expect(children.trim()).toBe(String(pid));

      process.kill(pid, 'SIGKILL');

      await waitUntil(
        'a new process to start',
        () => isUp() && findProcesses(`/bin/${mainCommand}`)[0] !== pid,
      );
    });

    it('does not take down the sandbox by running `kill -TERM -1`', async () => {
      const { log } = await startNode({
        a: oneshot(
          '/bin/readlink /proc/self/ns/pid',
          '/bin/sh -c "kill -TERM -1"',
          '/bin/readlink /proc/self/ns/pid',
        ),
      });

      expect(log('a')).toMatch(/^(pid:\S+)\n\1\n$/);
    });

    it('leaves no process or mount behind after the node stops', async () => {
      const mainCommand = longSleep();
      const { node, home, root } = await startNode({
        files: oneshot(
          '/bin/sh -c "mkdir -p /srv/a/b && echo x >/srv/a/b/c && chmod 0500 /srv/a/b /srv/a"',
          '-/bin/chown core /srv/a/b/c',
        ),
        a: `ExecStart=/bin/${mainCommand}`,
      });
      expect(existsSync(join(root, 'srv', 'a', 'b', 'c'))).toBe(true);
      expect(findProcessesMounting(home)).not.toEqual([]);

      await node.stop();

      expect(findProcesses(`/bin/${mainCommand}`).filter(isAlive)).toEqual([]);
      await waitUntil('the mounts to be gone', () => findProcessesMounting(home).length === 0);
    });
  });

  describe(`the user of a unit, run by ${userDescription}`, () => {
    const printIdentity =
      'echo $(id -u) $(id -un) $(id -g) $HOME $USER $LOGNAME; pwd; touch /tmp/$(id -un)';

    it("is set by User= and Group=, using the node's accounts", async () => {
      const { log, unit } = await startNode({
        none: oneshot(`/bin/sh -c '${printIdentity}'`),
        core: `User=core\nWorkingDirectory=~\n${oneshot(`/bin/sh -c '${printIdentity}'`)}`,
        group: `User=232\nGroup=core\n${oneshot(`/bin/sh -c '${printIdentity}'`)}`,
        pre: `User=core\nPermissionsStartOnly=true\nExecStartPre=/usr/bin/id -u\n${oneshot('/usr/bin/id -u')}`,
        nobody: `User=missing\n${oneshot('/bin/true')}`,
      });

      expect(log('none')).toBe('0 root 0 /root root root\n/\n');
      expect(log('core')).toBe('500 core 500 /home/core core core\n/home/core\n');
      expect(log('group')).toBe('232 etcd 500 /dev/null etcd etcd\n/\n');
      expect(log('pre')).toBe('0\n500\n');
      expect(await unit('nobody')).toMatchObject({
        state: 'failed',
        reason: expect.stringMatching(
          /User=missing does not exist on this node \(217\/USER\)/,
        ) as string,
      });
    });
  });

  describe(`the programs available to a unit, run by ${userDescription}`, () => {
    it('include Corral programs, host tools and scripts from the cloud-config', async () => {
      const files = `write_files:
  - path: /opt/bin/announce
    permissions: '0755'
    content: |
      #!/bin/bash
      set -e
      ${etcdctl} --version | head -n 1
      echo "$1" > /etc/announced
      awk 'BEGIN { print "awk" }'
      getent hosts other host.docker.internal
`;
      const { log, root } = await startNode({ a: oneshot('/opt/bin/announce it') }, files);

      expect(log('a')).toMatch(
        /^etcdctl version \S+\nawk\n127\.9\.\d+\.2 +other\n127\.0\.0\.1 +host\.docker\.internal\n$/,
      );
      expect(readFileSync(join(root, 'etc', 'announced'), 'utf8')).toBe('it\n');
    });
  });
}
