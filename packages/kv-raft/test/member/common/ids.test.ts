// Tests member and cluster IDs against values recorded from real etcd servers.
import { describe, expect, it } from 'vitest';
import {
  clusterId,
  clusterIdWithData,
  compareIds,
  memberId,
  runtimeMemberId,
} from '../../../src/member/common/ids.js';

const discoveryUrl = 'http://127.0.0.1:21086/dbb111a38d099f51984539cfb3462659';

describe('member IDs', () => {
  it.each([
    [['http://127.0.0.1:23480'], 'tok1', '3eb62a060376dacc'],
    [['http://127.0.0.1:23580'], 'tok1', 'ce8089838476e6cc'],
    [['http://127.0.0.1:23680'], 'tok1', 'cf6ab4148ad210d'],
    [['http://127.0.0.1:21101'], discoveryUrl, '6d950fb351cbda65'],
    [
      ['http://127.0.0.1:21449', 'http://127.0.0.1:21441'],
      'http://127.0.0.1:21086/d0ced6bd10ccc2e96eeb7e3632919aa4',
      '49c5871d1546195a',
    ],
    [
      ['http://127.0.0.1:21391'],
      'http://127.0.0.1:21307/2aafef1b7d9645f45a6f262a18ea7f12',
      'e73959dcd0c15a2',
    ],
    [
      ['http://127.0.0.1:21721'],
      'http://127.0.0.1:21086/aaaae645eb20d65bb8f58bc143410903/',
      'd35864990fc5a676',
    ],
  ])('derives the ID from peer URLs %j and token %s: %s', (urls, token, id) => {
    expect(memberId(urls, token)).toBe(id);
  });

  it('uses the current second instead of a token for a member added at runtime', () => {
    const urls = ['http://127.0.0.1:1'];

    const ids = [0, 999, 1_000].map((wallTime) => runtimeMemberId(urls, wallTime));

    expect(ids[0]).toBe(ids[1]);
    expect(ids[0]).not.toBe(ids[2]);
    expect(ids[0]).toBe(memberId(urls, '0'));
  });
});

describe('cluster IDs', () => {
  it.each([
    [['3eb62a060376dacc', 'ce8089838476e6cc', 'cf6ab4148ad210d'], 'cae4294677cabe07'],
    [['da29ac759316a6e6', '6d950fb351cbda65', 'c2cac0fb2e3992ed'], 'b5dcd11575fe1d3d'],
  ])('derives the ID from member IDs %j in any order: %s', (ids, id) => {
    expect(clusterId(ids)).toBe(id);
    expect(clusterId([...ids].reverse())).toBe(id);
  });

  it('depends on the initial data, but not on how it is split into chunks', () => {
    const ids = [['ab', 'c'], ['a', 'bc'], ['abd'], []].map((chunks) =>
      clusterIdWithData(
        'cae4294677cabe07',
        chunks.map((text) => Buffer.from(text)),
      ),
    );

    expect(ids[0]).toBe(ids[1]);
    expect(new Set(ids).size).toBe(3);
    expect(ids).not.toContain('cae4294677cabe07');
  });
});

it('compares IDs numerically', () => {
  expect(['b', '10', 'a', 'ff', 'a'].sort(compareIds)).toEqual(['a', 'a', 'b', '10', 'ff']);
  expect([compareIds('b', 'a'), compareIds('a', 'a')]).toEqual([1, 0]);
});
