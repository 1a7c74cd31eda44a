// Tests how the containers to which others connect are found.
import { expect, it } from 'vitest';
import { listServerNodes } from '../../../src/client/services/compose-connections.js';

const sockets: Readonly<Record<string, readonly string[]>> = {
  web: [
    'tcp LISTEN 0 511 0.0.0.0:8080 0.0.0.0:*',
    'tcp ESTAB 0 0 10.0.0.1:8080 10.0.0.254:50000',
    'tcp ESTAB 0 0 10.0.0.1:8080 10.0.0.1:50001',
    'tcp TIME-WAIT 0 0 10.0.0.1:40000 10.0.0.2:8000',
    'udp ESTAB 0 0 10.0.0.1:40001 10.0.0.4:8125',
  ],
  api: ['tcp LISTEN 0 5 0.0.0.0:8000 0.0.0.0:*'],
  db: [
    'tcp LISTEN 0 5 *:5432 *:*',
    'tcp TIME-WAIT 0 0 [::ffff:10.0.0.3]:5432 [::ffff:10.0.0.2]:40000',
  ],
  statsd: ['udp UNCONN 0 0 0.0.0.0:8125 0.0.0.0:*'],
};

it('finds the servers by either end of a connection, but not one that only the host or itself uses', async () => {
  const names = Object.keys(sockets);
  const nodes = names.map((name, i) => ({ name, address: `10.0.0.${i + 1}` }));
  const exec = (node: string) =>
    Promise.resolve({ code: 0, stdout: `${sockets[node]?.join('\n')}\n`, stderr: '' });

  expect(await listServerNodes({ plan: { nodes } as never, exec }, names)).toEqual([
    'api',
    'db',
    'statsd',
  ]);
});
