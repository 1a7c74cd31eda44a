import { describe, expect, it } from 'vitest';
import { buildImages, imageReference } from '../src/index.js';
import { contentLabel, baseLabel } from '../src/names.js';
import { FakeEngine } from './fake-engine.js';

const reference = imageReference('cluster');

describe.each([
  { setsLatest: undefined, expectedTags: ['latest'] },
  { setsLatest: false, expectedTags: [] },
])('a build with setsLatest: $setsLatest', ({ setsLatest, expectedTags }) => {
  // An image on another base is rebuilt, so that the same responses serve both cases.
  it.each([
    { existingBase: 'mine:1', cached: true },
    { existingBase: 'other:1', cached: false },
  ])(
    `adds the tags [${expectedTags.join()}] (cached: $cached)`,
    async ({ existingBase, cached }) => {
      const labels = { [contentLabel]: reference.split(':')[1], [baseLabel]: existingBase };
      await using fake = await FakeEngine.start({
        'GET /images/mine:1/json': { json: { Id: 'sha256:b', Size: 1, Config: { Labels: null } } },
        'POST /containers/create': { status: 201, json: { Id: 'c1' } },
        'HEAD /containers/c1/archive': { json: undefined },
        'DELETE /containers/c1': { status: 204, json: undefined },
        'POST /build': { lines: [] },
        [`GET /images/${reference}/json`]: {
          json: { Id: 'sha256:a', Size: 1, Config: { Labels: labels } },
        },
        [`POST /images/${reference}/tag`]: { status: 201, json: undefined },
      });

      const images = await buildImages(fake.engine, {
        targets: ['cluster'],
        base: 'mine:1',
        setsLatest,
      });

      expect(images).toMatchObject([{ reference, cached }]);
      const tagRequests = fake.requests.filter(({ route }) => route.endsWith('/tag'));
      expect(tagRequests.map(({ query }) => query['tag'])).toEqual(expectedTags);
    },
  );
});
