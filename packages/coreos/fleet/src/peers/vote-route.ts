// Serves outage votes. A poll reaches every machine at once and has a short timeout, so this must not
// wait for the rest of the API to load.
import type { RequestListener } from 'node:http';
import { outageVotePath } from './outage-voter.js';
import type { OutageVoter } from './outage-voter.js';

/** Passes all other requests to `next`. */
export function withVoteRoute(
  voter: Pick<OutageVoter, 'cast' | 'read'>,
  next: RequestListener,
): RequestListener {
  return (request, response) => {
    const { method, url = '' } = request;
    if (url.split('?')[0] !== outageVotePath || (method !== 'GET' && method !== 'POST')) {
      next(request, response);
      return;
    }
    response.setHeader('Content-Type', 'application/json; charset=utf-8');
    response.end(JSON.stringify(method === 'POST' ? voter.cast() : voter.read()));
  };
}
