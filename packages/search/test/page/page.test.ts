// The page of `corral try`, as text: a browser looks at it in browser.slow.test.ts.
import type { RequestFaultKind } from '@corral/witness';
import { describe, expect, it } from 'vitest';
import { findingsOf } from '../../src/findings/findings.js';
import { etcdDialect } from '../../src/etcd/dialect.js';
import { arrowsOf } from '../../src/report/page/arrows.js';
import { brokenBy, findingsIn, pageOf, recorded, runOf } from '../support/runs.js';

/** What a screen reader says, in its order. */
function wordsOf(html: string): string {
  const body = html.slice(html.indexOf('<main>'));
  return body.replace(/<[^>]+>/g, ' ').replace(/\s+/g, ' ');
}

describe('the page of a finding', () => {
  it('tells what was lost, why, and how to see it again, with the picture between', () => {
    const { command, found } = recorded();
    const html = pageOf(found, command);
    const told = [
      '1 finding, caused by 1 of 8 faults',
      'The response to this request was lost after etcd had applied the request:',
      'each letter is sent',
      '- &#39;to Ann&#39;,',
      'The condition of the retry failed because the first attempt had already been applied.',
      'injected fault Txn: if jobs/0 exists: delete jobs/0 condition held, response lost',
      'retry first difference Txn: if jobs/0 exists: delete jobs/0 condition did not hold',
      'Baseline run, without the fault',
      'corral try --only &#39;Txn: if jobs/0 exists: delete jobs/0#1=answer-lost&#39; -- node --test jobs.test.js',
      'Survived: 7',
    ];
    const places = told.map((words) => wordsOf(html).indexOf(words));

    expect(places).not.toContain(-1);
    expect(places).toEqual(places.toSorted((a, b) => a - b));
    expect(html).not.toMatch(/<script|https?:|url\(|@import|src=|NaN|undefined/);
  });

  it('keeps the text of users as text', () => {
    const bad = '<img src=x>';
    const output = [`--- FAIL: ${bad}`, bad].map((text, at) => ({ at, text }));
    const run = runOf(`${bad}: Put ${bad} -> ${bad} !answer-lost\nPut ${bad}${'&'.repeat(300)}`, {
      output,
    });
    const html = pageOf(findingsIn([run], run), [bad]);

    expect(html).not.toContain('<img');
    expect(html.split('&#60;img src=x&#62;').length).toBeGreaterThan(10);
  });

  it('has the output beside the requests at whose time it came', () => {
    const output = [0.5, 1.5].map((at) => ({ at, text: `printed at ${at}` }));
    const html = pageOf(findingsIn([runOf('Put a -> taken\nPut b !refused\nPut c', { output })]));

    expect(wordsOf(html)).toMatch(/Put a OK printed at 0.5 .*Put b refused printed at 1.5 .*Put c/);
  });

  it('lets a request that was overtaken go on behind the other one', () => {
    const run = runOf(
      'A: Put stock -> taken !overtaken\nA: Get x\nB: Put stock -> taken\nB: Get y',
    );

    expect(wordsOf(pageOf(findingsIn([run])))).toMatch(
      /injected fault Put stock delayed .* applied first Put stock OK .* A Put stock is released OK .* Get y/,
    );
  });

  it('gives each client its lane, and the last one to all that are left', () => {
    const letters = 'ABCDEFGHIJ'.split('');
    const run = runOf(letters.map((letter) => `${letter}: Put ${letter} !refused`).join('\n'));
    const html = pageOf(findingsIn([run]));
    const lanes = [...html.matchAll(/--lane:(\d)"><time>.*?<b class="who">(\w)/g)];

    expect(lanes.map(([, lane, letter]) => `${letter}${lane}`).join(' ')).toBe(
      'A0 B1 C2 D3 E4 F5 G6 H7 I7 J7',
    );
  });

  it('stays small for a run of 5,000 requests', () => {
    const requests = Array.from({ length: 5_000 }, (_, i) => `Put pods/${i} -> taken`);
    const shown = requests.with(2_000, 'Put pods/2000 -> taken !answer-lost');
    const html = pageOf(findingsIn([runOf(shown.join('\n'))], runOf(requests.join('\n'))));

    expect(wordsOf(html)).toContain('1997 requests');
    expect(html.length).toBeLessThan(120_000);
  });
});

it('several findings have a list that leads to them', () => {
  const html = pageOf(
    findingsIn(['Put a !refused', 'Put b !answer-lost'].map((line) => runOf(line))),
  );
  const links = [...html.matchAll(/<a href="#([\w-]+)">([^<]+)/g)];

  expect(links.map(([, , text]) => text)).toEqual(['refused: Put a', 'answer-lost: Put b']);
  for (const [, id] of links) expect(html).toContain(`<section class="finding" id="${id}"`);
});

it('a search without findings has a page that says what it has shown', () => {
  const survived = { ...brokenBy(runOf('Put a !refused')), verdict: 'survived' } as const;
  const { failure } = survived;

  expect(wordsOf(pageOf(findingsOf([survived], [], new Set())))).toMatch(
    /✓ Your application survived the fault Survived: 1 Put a#1=refused/,
  );
  expect(wordsOf(pageOf(findingsOf([survived], [failure, failure], new Set())))).toMatch(
    /\? Not enough coverage: no findings, but only 1 of 3 faults/,
  );
});

it.each<[string, ReturnType<typeof arrowsOf>]>([
  ['answer-lost', { go: 'whole', back: 'broken' }],
  ['overtaken', { go: 'held' }],
  ['killed-before', { go: 'broken', cross: 'client' }],
  ['of a later version', { go: 'whole', back: 'whole' }],
])('draws the failure %s', (kind, arrows) => {
  const [seen] = runOf('Put a -> taken').seen;

  expect(arrowsOf({ ...seen!, failure: kind as RequestFaultKind }, etcdDialect)).toEqual(arrows);
});
