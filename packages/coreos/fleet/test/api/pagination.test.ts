import { describe, expect, it } from 'vitest';
import { paginate, pageToken } from '../../src/api/pagination.js';

const items = Array.from({ length: 200 }, (_, i) => i);
const page = (query: string, limit = 100): unknown =>
  paginate(items, new URLSearchParams(query), limit);

describe('pagination', () => {
  it("encodes the next page's token as fleet does", () => {
    expect(page('')).toMatchObject({ items: items.slice(0, 100), next: 'ZAACAA==' });
    expect(pageToken(65_535, 62)).toBe('__8-AA==');
  });

  it('returns no token on the last page', () => {
    expect(page('nextPageToken=ZAACAA%3D%3D')).toEqual({
      items: items.slice(100),
      next: undefined,
    });
    expect(page('nextPageToken=ZAADAA==')).toEqual({ items: [], next: undefined });
  });

  it.each([
    ['nextPageToken=ZAACAA==&nextPageToken=ZAACAA==', 'too many values for page token'],
    ['nextPageToken=AgACAA==', 'token limit must be 100'],
    ['nextPageToken=ZAAAAA==', 'token page must be greater than zero'],
    ['nextPageToken=x', 'page token "x" is not valid: it must be 4 bytes in base64'],
  ])('rejects %s', (query, message) => {
    expect(page(query)).toBe(message);
  });
});
