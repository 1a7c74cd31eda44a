// Tests properties that the output of every writer must have.
import { expect, it } from 'vitest';
import { writers } from '../src/index.js';
import { createCluster, etcdStore } from './clusters.js';

const data = { folder: './data', hasSnapshot: true, v2Keys: { hidden: [] } };

it.each(Object.entries(writers))(
  'never suggests `npx` in a `%s` export, because it would fetch an unrelated package',
  (_, write) => {
    const clusters = [createCluster({ data }), createCluster({ data, store: etcdStore })];

    expect(JSON.stringify(clusters.map(write))).not.toMatch(/npx.{0,40}/);
  },
);
