// Tests the verdicts on services that start while their database is down. All checks use one cluster.
import { execFileSync, spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { hasDocker, useNodeImage } from '@corral/cluster/testing';
import { reportNotTested } from '@corral/kit/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';

const [home, dir] = [createTempHome(afterAll), createTempHome(afterAll)];
const image = `corral-test/compose:${randomUUID().slice(0, 8)}`;
const hasTools =
  spawnSync('docker', ['compose', 'version']).status === 0 && existsSync('/bin/busybox');
if (!hasTools)
  reportNotTested('restart policies are not tested here: they need "docker compose" and busybox');

/** A web server that connects to the database once, at its start. */
const toWeb = (restart: string, onError: string) => ({
  image,
  command: [
    '/busybox',
    'sh',
    '-c',
    `/busybox rm -f /ok; if /busybox nc db 9000 -e /busybox true; then : >/ok; else ${onError}; fi; exec /busybox httpd -f -p 8080 -h /`,
  ],
  ports: ['127.0.0.1::8080'],
  depends_on: { db: { condition: 'service_healthy' } },
  stop_signal: 'SIGKILL',
  restart,
});
const services = {
  db: {
    image,
    command: '/busybox nc -ll -p 9000 -e /busybox true',
    healthcheck: {
      test: ['CMD', ...'/busybox nc 127.0.0.1 9000 -e /busybox true'.split(' ')],
      interval: '1s',
    },
    stop_signal: 'SIGKILL',
  },
  patient: toWeb('on-failure:10', 'exit 1'),
  once: toWeb('always', ':'),
};

async function corral(...args: string[]): Promise<string> {
  const environment = { PATH: process.env['PATH'] ?? '', HOME: process.env['HOME'] ?? '' };
  const { stdout, stderr } = await runInProcess(args, { home, cwd: dir, environment });
  return `${stderr}${stdout}`;
}

function check(service: string, faults: string): Promise<string> {
  const flags = [
    `--probe=http://${service}:8080/ok`,
    `--unit=${service}`,
    `--out=${dir}/${service}`,
  ];
  return corral('check', 'run', '--name=app', '--recovery-time=5s', ...flags, faults);
}

function writeOutage(service: string, holdMs: number): string {
  const faults = [
    { kind: 'refuse', nodes: [service], peers: ['db'], atMs: 0 },
    { kind: 'kill-unit', nodes: [service], atMs: 0 },
  ];
  const file = join(dir, `${service}.json`);
  writeFileSync(file, JSON.stringify({ version: 1, rounds: [{ restMs: 0, holdMs, faults }] }));
  return `--schedule=${file}`;
}

describe.runIf(hasTools && (await hasDocker()))(
  'a service that starts too early',
  { timeout: 180_000 },
  () => {
    useNodeImage();

    beforeAll(async () => {
      const input = execFileSync('tar', ['-ch', '-C', '/bin', 'busybox'], { maxBuffer: Infinity });
      execFileSync('docker', ['import', '-', image], { input });
      writeFileSync(join(dir, 'compose.json'), JSON.stringify({ services }));
      expect(await corral('up', 'app', `--compose=${dir}/compose.json`)).toContain('3 containers');
    }, 180_000);

    afterAll(async () => {
      await corral('down', '--all');
      execFileSync('docker', ['rmi', '--force', image]);
    }, 120_000);

    it("passes if it is restarted, although Docker's delay outlasts --recovery-time", async () => {
      // The last two attempts come about 30 s and 55 s after the crash.
      expect(await check('patient', writeOutage('patient', 40_000))).toMatch(/^PASS /m);
    });

    it('fails a default round if it never connects again', async () => {
      expect(await check('once', '--faults=kill-unit')).toMatch(/^FAIL .*refuse once -x- db/m);
    });
  },
);
