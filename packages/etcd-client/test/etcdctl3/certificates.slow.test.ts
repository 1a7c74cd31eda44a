// Tests client certificates with a common name while auth is enabled. --user takes precedence over
// the certificate.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { issueCertificates, systemClock } from '@corral/kit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ours3 as ours, patient } from '../support/etcdctl.js';
import type { Ran } from '../support/etcdctl.js';
import { installed, ourEtcd, realEtcd, startServer } from '../support/servers.js';
import type { RunningServer } from '../support/servers.js';

const folder = mkdtempSync(join(tmpdir(), 'etcdctl-certificates-'));
afterAll(() => rmSync(folder, { recursive: true }));
const { authority, server, issueClient } = issueCertificates({
  authorityName: 'test',
  hosts: ['127.0.0.1'],
  now: systemClock.wallTime(),
});
const write = (name: string, text: string): string => {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
};
const files = {
  ca: write('ca', authority),
  cert: write('server', server.cert),
  key: write('server-key', server.key),
};
const own = issueClient('ann');
const shown = [
  `--cacert=${files.ca}`,
  `--cert=${write('ann', own.cert)}`,
  `--key=${write('ann-key', own.key)}`,
];

describe.each(installed(realEtcd) ? [ourEtcd, realEtcd] : [ourEtcd])(
  'client certificates against %s',
  (program) => {
    let member: RunningServer;
    const asAnn = (...words: readonly string[]): Promise<Ran> =>
      ours([...shown, ...words], { endpoints: member.secureUrl, environment: patient });
    beforeAll(async () => {
      member = await startServer(program, files);
      for (const line of ['user add root:root', 'user add ann:1', 'auth enable']) {
        await ours(line.split(' '), { endpoints: member.clientUrl, environment: patient });
      }
    });
    afterAll(() => member.stop());

    it("authenticates as --user if given, and otherwise as the certificate's user", async () => {
      const put = await asAnn('--user=root:root', 'put', 'a', '1');
      const refused = await asAnn('get', 'a');

      expect(put).toEqual({ code: 0, stdout: 'OK\n', stderr: '' });
      expect(refused.stderr).toBe('Error: etcdserver: permission denied\n');
    });
  },
);
