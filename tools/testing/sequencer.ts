// Tells vitest in which order and in which shard each test file runs.
import { join, relative } from 'node:path';
import { BaseSequencer } from 'vitest/node';
import type { TestSpecification } from 'vitest/node';
import { divideIntoShards, readDurations, sortLongestFirst } from './durations.js';

const root = join(import.meta.dirname, '../..');

const toFile = (spec: TestSpecification) => ({
  spec,
  path: relative(root, spec.moduleId),
  phase: spec.project.config.sequence.groupOrder,
});

export class DurationSequencer extends BaseSequencer {
  override shard(specs: TestSpecification[]): Promise<TestSpecification[]> {
    const { index = 1, count = 1 } = this.ctx.config.shard ?? {};
    const files = divideIntoShards(specs.map(toFile), readDurations(), count)[index - 1] ?? [];
    return Promise.resolve(files.map(({ spec }) => spec));
  }

  /**
   * Starts the files that failed in the last run first, and then the longest. Keeps the files of a
   * project together, because a worker is reused only within a project.
   */
  override sort(specs: TestSpecification[]): Promise<TestSpecification[]> {
    const files = sortLongestFirst(specs.map(toFile), readDurations());
    const failed = files.filter(
      ({ spec }) => this.ctx.cache.getTestSpecificationResult(spec)?.failed,
    );
    const sorted = [...new Set([...failed, ...files])].map(({ spec }) => spec);
    const projects = [...new Set(sorted.map(({ project }) => project))];
    return Promise.resolve(
      projects.flatMap((project) => sorted.filter((spec) => spec.project === project)),
    );
  }
}
