// Tests when an agent writes its claim.
import { expect, it, vi } from 'vitest';
import { ClaimPublisher } from '../../src/agent/claim-publisher.js';
import type { ClaimStore } from '../../src/registry/claim-store.js';

it('writes the previous claim again after a write whose response was lost', async () => {
  const write = vi.fn<ClaimStore['write']>().mockResolvedValue(1);
  const publisher = new ClaimPublisher({
    claims: { write } as unknown as ClaimStore,
    machineId: 'm1',
  });
  await publisher.publish(['db.service']);
  write.mockRejectedValueOnce(new Error('timeout'));
  await expect(publisher.publish([])).rejects.toThrow('timeout');

  await publisher.publish(['db.service']);

  expect(write).toHaveBeenLastCalledWith('m1', ['db.service'], 1);
});
