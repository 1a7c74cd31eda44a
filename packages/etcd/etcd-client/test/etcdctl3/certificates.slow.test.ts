// Tests which user a client acts as when auth is enabled: the one given with --user, or else the
// common name in its certificate.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { issueCertificates, systemClock } from '@corral/kit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runCorralV3, longTimeouts } from '../support/etcdctl.js';
import type { RunResult } from '../support/etcdctl.js';
import { areInstalled, corralEtcd2, realEtcd, startServer } from '../support/servers.js';
import type { RunningServer } from '../support/servers.js';

const dir = mkdtempSync(join(tmpdir(), 'etcdctl-certificates-'));
afterAll(() => rmSync(dir, { recursive: true }));
const { authority, server, issueClient } = issueCertificates({
  authorityName: 'test',
  hosts: ['127.0.0.1'],
  now: systemClock.wallTime(),
});
const writePem = (name: string, text: string): string => {
  writeFileSync(join(dir, name), text);
  return join(dir, name);
};
const files = {
  ca: writePem('ca', authority),
  cert: writePem('server', server.cert),
  key: writePem('server-key', server.key),
};
const annKeyPair = issueClient('ann');
const tlsFlags = [
  `--cacert=${files.ca}`,
  `--cert=${writePem('ann', annKeyPair.cert)}`,
  `--key=${writePem('ann-key', annKeyPair.key)}`,
];

describe.each(areInstalled(realEtcd) ? [corralEtcd2, realEtcd] : [corralEtcd2])(
  'client certificates against %s',
  (program) => {
    let member: RunningServer;
    const runAsAnn = (...args: readonly string[]): Promise<RunResult> =>
      runCorralV3([...tlsFlags, ...args], {
        endpoints: member.secureUrl,
        environment: longTimeouts,
      });
    beforeAll(async () => {
      member = await startServer(program, files);
      for (const line of ['user add root:root', 'user add ann:1', 'auth enable']) {
        await runCorralV3(line.split(' '), {
          endpoints: member.clientUrl,
          environment: longTimeouts,
        });
      }
    });
    afterAll(() => member.stop());

    it("authenticates as --user if given, and otherwise as the certificate's user", async () => {
      const put = await runAsAnn('--user=root:root', 'put', 'a', '1');
      const denied = await runAsAnn('get', 'a');

      expect(put).toEqual({ code: 0, stdout: 'OK\n', stderr: '' });
      expect(denied.stderr).toBe('Error: etcdserver: permission denied\n');
    });
  },
);
