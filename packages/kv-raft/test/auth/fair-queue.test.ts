import { describe, expect, it } from 'vitest';
import { FairQueue } from '../../src/auth/fair-queue.js';

function drain(queue: FairQueue<string>): string[] {
  const jobs: string[] = [];
  for (let job = queue.next(); job !== undefined; job = queue.next()) jobs.push(job);
  return jobs;
}

describe('FairQueue', () => {
  it("serves requesters round-robin, and each requester's jobs in order", () => {
    const queue = new FairQueue<string>(10);
    for (const job of ['a1', 'a2', 'a3', 'b1', 'c1', 'b2']) queue.add([job.charAt(0)], job);

    expect(drain(queue)).toEqual(['a1', 'b1', 'c1', 'a2', 'b2', 'a3']);
  });

  it('serves addresses round-robin, and users round-robin within each address', () => {
    const queue = new FairQueue<string>(10);
    for (const job of ['ax1', 'ax2', 'ay1', 'az1', 'bx1'])
      queue.add([job.charAt(0), job.charAt(1)], job);

    expect(drain(queue)).toEqual(['ax1', 'bx1', 'ay1', 'az1', 'ax2']);
  });

  it('evicts a job of the requester with the most jobs when it is full', () => {
    const queue = new FairQueue<string>(3);
    for (const job of ['a1', 'a2', 'a3']) queue.add(['a'], job);

    const evicted = [queue.add(['b'], 'b1'), queue.add(['a'], 'a4'), queue.add(['c'], 'c1')];
    const lastEvicted = queue.add(['d'], 'd1');

    expect(evicted).toEqual(['a3', 'a4', 'a2']);
    expect(lastEvicted).toBe('d1');
    expect(drain(queue)).toEqual(['a1', 'b1', 'c1']);
  });
});
