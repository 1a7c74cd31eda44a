import { expect, it } from 'vitest';
import {
  formatLinkLabel,
  formatNodeLabel,
  hasBlockingLabel,
  parseLinkLabel,
} from '../src/fault-labels.js';

it('formats the labels of node, unit and link faults', () => {
  expect(formatNodeLabel('kill')).toBe('kill');
  expect(formatNodeLabel('pause', 'db.service')).toBe('pause:db.service');
  expect(formatLinkLabel('cut', { from: 'n1', to: 'n2' })).toBe('cut:n1>n2');
});

it('parses only the labels that name a link', () => {
  expect(parseLinkLabel('cut:n1>n2')).toEqual({ kind: 'cut', from: 'n1', to: 'n2' });
  expect(parseLinkLabel('pause:db.service')).toBeUndefined();
  expect(parseLinkLabel('no-leader')).toBeUndefined();
});

it('finds a fault that blocks either direction between two nodes', () => {
  const labels = ['cut:n1>n2', 'cut:n2>n1', 'cut:n1>n20', 'slow:n1>n2', 'kill'];

  expect(labels.filter((label) => hasBlockingLabel([label], 'n1', 'n2'))).toEqual([
    'cut:n1>n2',
    'cut:n2>n1',
  ]);
});

it('parses node names with punctuation', () => {
  expect(parseLinkLabel('cut:core-01>db.a')).toEqual({ kind: 'cut', from: 'core-01', to: 'db.a' });
});
