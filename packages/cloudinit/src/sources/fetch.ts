// Fetches user-data from the first available source, and returns that source so that its metadata
// can be fetched too.
import { TextEncodingError, errorMessage } from '@corral/kit';
import { CloudinitError } from '../read/errors.js';
import { readUserData } from '../read/user-data.js';
import type { DecodedUserData } from '../read/user-data.js';
import { chooseSource } from './choose.js';
import { createDataSource } from './open.js';
import type { SourceFlag } from './open.js';
import type { DataSource, Dependencies } from './data-source.js';

type FetchedUserData = {
  readonly source: DataSource;
  /**
   * Undefined if the user-data could not be read. The error has been logged, and the source's
   * metadata still applies.
   */
  readonly content: DecodedUserData | undefined;
};

/** Fetches the user-data from the first available source. Resolves to undefined if there is none. */
export async function fetchUserData(
  sourceFlags: readonly SourceFlag[],
  dependencies: Dependencies,
): Promise<FetchedUserData | undefined> {
  const { log } = dependencies;
  const sources = await Promise.all(
    sourceFlags.map((sourceFlag) => createDataSource(sourceFlag, dependencies)),
  );
  const source = await chooseSource(sources, dependencies);
  if (source === undefined) {
    log('No datasources available in time');
    return undefined;
  }
  log(`Fetching user-data from datasource of type "${source.type}"`);
  try {
    return { source, content: readUserData(await source.userData()) };
  } catch (error) {
    log(`${describeFetchError(error, source)}. Continuing...`);
    return { source, content: undefined };
  }
}

function describeFetchError(error: unknown, { location }: DataSource): string {
  if (error instanceof TextEncodingError) return `${location}: ${error.message}`;
  // An E_USER_DATA message already says what failed, so it needs no prefix.
  if (error instanceof CloudinitError && error.code === 'E_USER_DATA') return error.message;
  return `Failed fetching user-data from datasource: ${errorMessage(error)}`;
}
