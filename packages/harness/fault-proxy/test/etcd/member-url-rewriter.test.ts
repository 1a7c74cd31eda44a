import { expect, it } from 'vitest';
import { MemberUrlRewriter } from '../../src/etcd/calls/member-url-rewriter.js';

const members = ['http://127.0.0.1:2379', 'http://10.0.0.2:2379', 'http://10.0.0.3:2379'];
const proxyUrls = ['http://127.0.0.1:1', 'http://127.0.0.1:2', 'http://127.0.0.1:3'];

it('maps each member to its proxy URL, regardless of order', () => {
  const rewriter = new MemberUrlRewriter(members, proxyUrls);

  const rewritten = rewriter.rewriteUrls([
    ['http://10.0.0.3:2379'],
    ['http://localhost:2379', 'http://127.0.0.1:2379'],
    ['http://10.0.0.2:2379'],
  ]);

  expect(rewritten).toEqual([[proxyUrls[2]], [proxyUrls[0]], [proxyUrls[1]]]);
});

it('assigns an unused proxy URL to a member with an unknown address', () => {
  const rewriter = new MemberUrlRewriter(members, proxyUrls);

  const rewritten = rewriter.rewriteUrls([['http://n2:2379'], ['http://127.0.0.1:2379'], []]);

  expect(rewritten).toEqual([[proxyUrls[1]], [proxyUrls[0]], []]);
});
