import { expect, it } from 'vitest';
import { failures, rpcsByGatewayPath, rpcs } from '../src/index.js';

it('maps gateway paths under /v3 and /v3beta to their calls', () => {
  expect(rpcsByGatewayPath.get('/v3/kv/range')).toBe('range');
  expect(rpcsByGatewayPath.get('/v3beta/kv/lease/revoke')).toBe('leaseRevoke');
  expect(rpcsByGatewayPath.get('/v3alpha/kv/range')).toBeUndefined();
  expect(rpcs.hashKv.path).toBe('/etcdserverpb.Maintenance/HashKV');
});

it('uses each path for only one call', () => {
  const paths = Object.values(rpcs).flatMap(({ path, gatewayPaths }) => [path, ...gatewayPaths]);
  expect(new Set(paths).size).toBe(paths.length);
});

it('gives each failure a distinct message', () => {
  const messages = Object.values(failures).map(({ message }) => message);
  expect(new Set(messages).size).toBe(messages.length);
});
