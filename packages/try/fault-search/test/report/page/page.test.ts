// Tests the content of the HTML report. browser.slow.test.ts tests its layout.
import { describe, expect, it } from 'vitest';
import { buildTimeline } from '../../../src/report/page/timeline.js';
import type { Arrows } from '../../../src/runs/protocol-wording.js';
import {
  createFinding,
  createFindings,
  createOutcome,
  loadRecordedSearch,
  parseRun,
  renderPage,
} from '../../support/runs.js';

/**
 * Strips the tags from the page, which leaves the text in the order that a screen reader would use.
 */
function extractText(html: string): string {
  const body = html.slice(html.indexOf('<main>'));
  return body.replace(/<[^>]+>/g, ' ').replace(/\s+/g, ' ');
}

describe('the HTML report for a finding', () => {
  it('shows the failure, an explanation, the diagram and the command to reproduce it, in that order', () => {
    const { command, result } = loadRecordedSearch();
    const html = renderPage(result, command);
    const expected = [
      '1 finding, caused by 1 of 8 faults',
      'The response to this request was lost after etcd had applied the request:',
      'each letter is sent',
      '- &#39;to Ann&#39;,',
      'The condition of the retry failed because the first attempt had already been applied.',
      'injected fault Txn: if jobs/0 exists: delete jobs/0 condition held, response lost',
      'retry first difference Txn: if jobs/0 exists: delete jobs/0 condition did not hold',
      'Baseline run, without the fault',
      'corral try --only &#39;Txn: if jobs/0 exists: delete jobs/0#1=answer-lost&#39; -- node --test jobs.test.js',
      '7 survived',
    ];
    const positions = expected.map((text) => extractText(html).indexOf(text));

    expect(positions).not.toContain(-1);
    expect(positions).toEqual(positions.toSorted((a, b) => a - b));
    expect(html).not.toMatch(/<script|https?:|url\(|@import|src=|NaN|undefined/);
  });

  it('escapes HTML in request names, test output and the command', () => {
    const markup = '<img src=x>';
    const output = [`--- FAIL: ${markup}`, markup].map((text, at) => ({ at, text }));
    const run = parseRun(
      `${markup}: Put ${markup} -> ${markup} !answer-lost\nPut ${markup}${'&'.repeat(300)}`,
      {
        output,
      },
    );
    const html = renderPage(createFindings([createOutcome(run)], { plain: run }), [markup]);

    expect(html).not.toContain('<img');
    expect(html.split('&#60;img src=x&#62;').length).toBeGreaterThan(10);
  });

  it('shows each line of test output after the request that preceded it', () => {
    const output = [0.5, 1.5].map((at) => ({ at, text: `printed at ${at}` }));
    const html = renderPage(createFinding('Put a -> taken\nPut b !refused\nPut c', { output }));

    expect(extractText(html)).toMatch(
      /Put a OK printed at 0.5 .*Put b refused printed at 1.5 .*Put c/,
    );
  });

  it('shows a race in order: one write is delayed, a competing write is applied, and the first is released', () => {
    const run = parseRun(
      'A: Put stock -> taken !overtaken\nA: Get x\nB: Put stock -> taken\nB: Get y',
    );

    expect(extractText(renderPage(createFindings([createOutcome(run)])))).toMatch(
      /injected fault Put stock delayed .* applied first Put stock OK .* A Put stock is released OK .* Get y/,
    );
  });

  it('draws one lane per client up to a maximum of eight, and puts further clients into the last lane', () => {
    const letters = 'ABCDEFGHIJ'.split('');
    const run = parseRun(letters.map((letter) => `${letter}: Put ${letter} !refused`).join('\n'));
    const html = renderPage(createFindings([createOutcome(run)]));
    const lanes = [...html.matchAll(/--lane:(\d)"><time>.*?<b class="client">(\w)/g)];

    expect(lanes.map(([, lane, letter]) => `${letter}${lane}`).join(' ')).toBe(
      'A0 B1 C2 D3 E4 F5 G6 H7 I7 J7',
    );
  });

  it('stays small for a run of 5,000 requests', () => {
    const requests = Array.from({ length: 5_000 }, (_, i) => `Put pods/${i} -> taken`);
    const faulted = requests.with(2_000, 'Put pods/2000 -> taken !answer-lost');
    const html = renderPage(
      createFinding(faulted.join('\n'), { baseline: parseRun(requests.join('\n')) }),
    );

    expect(extractText(html)).toContain('1997 requests');
    expect(html.length).toBeLessThan(120_000);
  });
});

it('links to each finding when the report has several', () => {
  const html = renderPage(
    createFindings(
      ['Put a !refused', 'Put b !answer-lost'].map((line) => createOutcome(parseRun(line))),
    ),
  );
  const links = [...html.matchAll(/<a href="#([\w-]+)">([^<]+)/g)];

  expect(links.map(([, , text]) => text)).toEqual([
    'test-failed: Put a#1=refused',
    'test-failed: Put b#1=answer-lost',
  ]);
  for (const [, id] of links) expect(html).toContain(`<section class="finding" id="${id}"`);
});

it('shows the verdict and a summary when there are no findings', () => {
  const survived = createOutcome(parseRun('Put a !refused'), { rank: 'survived' });

  expect(extractText(renderPage(createFindings([survived])))).toContain(
    '✓ Your application survived the fault 1 fault tried ✓ 1 survived Put a#1=refused',
  );
});

it.each<[string, Arrows]>([
  ['answer-lost', { request: 'whole', response: 'broken' }],
  ['overtaken', { request: 'held' }],
  ['killed-before', { request: 'broken', cross: 'client' }],
  ['unknown-kind', { request: 'whole', response: 'whole' }],
])('draws the request and response arrows that illustrate the fault %s', (kind, arrows) => {
  expect(buildTimeline(parseRun(`Put a -> taken !${kind}`))[0]?.arrows).toEqual(arrows);
});
