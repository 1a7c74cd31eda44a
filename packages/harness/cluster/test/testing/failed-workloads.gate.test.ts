// Lets a test with workloads fail under each cluster fixture, and checks the histories that it saved.
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readResults } from '@corral/check/check';
import { describe, expect, it } from 'vitest';
import { runStoryBeforeAll } from './run-story.js';

const { dir, findResult } = runStoryBeforeAll('workloads.story.ts');

describe('a failed test with workloads', () => {
  it.for([
    ['test', /^only \d+ of/, [{ isSet: false, faults: ['kill n1'] }]],
    ['sharedTest', /stream not found/, [{ isSet: true, faults: ['pause n1'] }]],
    [
      'failoverTest',
      /^expected 'unrelated'/,
      [
        { isSet: false, faults: [] },
        { isSet: true, faults: [] },
      ],
    ],
  ] as const)(
    'saves their histories and the logs with `%s`',
    async ([title, failure, expected]) => {
      const { message } = findResult(title);
      const pages = [...message.matchAll(/^ {2}(?:report|timeline) +(.*)$/gm)].map(
        ([, path = '']) => join(dir, path),
      );
      const saved = await Promise.all(pages.map((page) => readResults(dirname(page))));

      expect(
        saved.map(({ history: { set, marks } }) => ({
          isSet: set !== undefined,
          faults: marks.filter(({ kind }) => kind === 'fault').map(({ text }) => text),
        })),
        message,
      ).toEqual(expected);
      for (const { facts, history } of saved) {
        expect(facts.details.testFailure).toMatch(failure);
        expect(history.operations).not.toEqual([]);
      }
      expect(pages.filter((page) => !existsSync(page))).toEqual([]);
      expect(message.match(/^ {2}reproduce .*/gm)).toEqual([
        expect.stringContaining(`-t '^${title}$'`),
      ]);
      expect(message).toMatch(new RegExp(`unit logs {2}\\S+/${title}/logs-`));
    },
  );
});
