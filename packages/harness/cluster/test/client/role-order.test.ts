// Tests the order in which the default check assigns roles to members.
import { expect, it } from 'vitest';
import { sortByMemberId } from '../../src/client/check/default-check.js';

it('orders members by the value of their IDs', () => {
  const nodes = ['a0', 'f', '1b'].map((memberId) => ({ memberId }));

  expect(sortByMemberId(nodes).map(({ memberId }) => memberId)).toEqual(['f', '1b', 'a0']);
});
