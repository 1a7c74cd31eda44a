// Tests `--tls`, with a test command that connects to its temporary cluster over TLS.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { runInProcess, createTempHome } from '../run-cli.js';

const home = createTempHome(afterAll);
const application = join(home, 'program.mjs');
writeFileSync(
  application,
  `import { readFileSync } from 'node:fs';
  import { request } from 'node:https';
  const { CORRAL_URL, ETCDCTL_CACERT, ETCDCTL_CERT, ETCDCTL_KEY } = process.env;
  const [ca, cert, key] = [ETCDCTL_CACERT, ETCDCTL_CERT, ETCDCTL_KEY].map((file) => readFileSync(file));
  const put = request(CORRAL_URL + '/v3/kv/put', { method: 'POST', ca, cert, key }, (response) => {
    console.log(response.statusCode);
    response.resume();
  });
  put.end('{"key":"YQ=="}');`,
);
const command = ['--', process.execPath, application];

it('provides certificates to the command with `corral run --tls`', async () => {
  const { code, stdout } = await runInProcess(['run', '--central', '1', '--tls', ...command], {
    home,
  });

  expect([code, stdout]).toEqual([0, '200\n']);
});

it('injects faults with `corral try --tls`, and keeps --tls in the suggested reproduction command', async () => {
  const options = ['--central', '1', '--tls', '--only', 'Put a#1=answer-lost'];
  const { code, stdout } = await runInProcess(['try', ...options, ...command], { home });

  expect(code).toBe(9);
  expect(stdout).toContain("corral try --only 'Put a#1=answer-lost' --central 1 --tls -- ");
});
