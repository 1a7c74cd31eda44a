// Parses and labels API server requests. The method and URL are enough, so bodies are never decoded.
import { singleKeyRange } from '../../requests/key-ranges.js';
import type { KeyRange } from '../../requests/key-ranges.js';
import { RequestLabel } from '../../requests/request-label.js';
import type { RequestType } from '../../requests/types.js';

export type Verb = 'get' | 'list' | 'watch' | 'create' | 'update' | 'patch' | 'delete';

export type ApiRequest = {
  readonly verb: Verb;
  /** The resource with its API group but without the version, such as `deployments.apps`. */
  readonly resource: string;
  readonly namespace: string | undefined;
  readonly name: string | undefined;
  readonly subresource: string | undefined;
  /** The object's URL path, without any subresource. */
  readonly path: string;
  readonly query: URLSearchParams;
};

const verbsByMethod: Readonly<Record<string, Verb>> = {
  POST: 'create',
  PUT: 'update',
  PATCH: 'patch',
  DELETE: 'delete',
};
const resourcePathPattern =
  /^(?<api>\/api\/[^/]+|\/apis\/(?<group>[^/]+)\/[^/]+)(?<watch>\/watch)?\/(?<rest>.+?)\/?$/;
/** The subresources of a Namespace object. In a URL, they look like resources within that namespace. */
const namespaceSubresources = ['status', 'finalize'];

/**
 * Parses a request's method and URL. Returns undefined for requests that are not about objects, such as
 * discovery, health checks and schemas.
 */
export function parseRequest(method: string, target: string): ApiRequest | undefined {
  const queryStart = target.includes('?') ? target.indexOf('?') : target.length;
  const { api, group, watch, rest } =
    resourcePathPattern.exec(target.slice(0, queryStart))?.groups ?? {};
  if (rest === undefined) return undefined;
  const query = new URLSearchParams(target.slice(queryStart + 1));
  const parts = rest.split('/');
  const isNamespaced =
    parts[0] === 'namespaces' &&
    parts.length > 2 &&
    !namespaceSubresources.includes(parts[2] ?? '');
  const [plural = '', nameInPath, subresource] = parts.slice(isNamespaced ? 2 : 0);
  const isWatch = watch !== undefined || /^(true|1)$/i.test(query.get('watch') ?? '');
  const readVerb = isWatch ? 'watch' : nameInPath === undefined ? 'list' : 'get';
  const verb = method === 'GET' ? readVerb : verbsByMethod[method];
  if (verb === undefined) return undefined;
  const selectedName = /^metadata\.name==?([^,]+)$/.exec(query.get('fieldSelector') ?? '')?.[1];
  return {
    verb,
    resource: group === undefined ? plural : `${plural}.${group}`,
    namespace: isNamespaced ? parts[1] : undefined,
    name: nameInPath ?? selectedName,
    subresource,
    path: [api, ...parts.slice(0, isNamespaced ? 4 : 2)].join('/'),
    query,
  };
}

export function getRequestType({ verb, query }: ApiRequest): RequestType {
  if (verb === 'watch') return 'watch';
  return verb === 'get' || verb === 'list' || query.has('dryRun') ? 'read' : 'write';
}

/** Returns a label such as `create configmap in default`, `update status of deployment web` or `list pods`. */
export function labelRequest({
  verb,
  resource,
  namespace,
  name,
  subresource,
}: ApiRequest): RequestLabel {
  const [plural = ''] = resource.split('.');
  const label = new RequestLabel().append(
    `${verb} ${subresource === undefined ? '' : `${subresource} of `}`,
  );
  if (name !== undefined)
    return appendObject(label.append(`${singularize(plural)} `), name, namespace);
  label.append(
    verb === 'create' ? singularize(plural) : `${verb === 'delete' ? 'all ' : ''}${plural}`,
  );
  return namespace === undefined ? label : label.append(' in ').appendKey(namespace);
}

/** Appends an object's name and namespace to the label. As is customary, the `default` namespace is omitted. */
export function appendObject(
  label: RequestLabel,
  name: string,
  namespace: string | undefined,
): RequestLabel {
  label.appendKey(name);
  return namespace === undefined || namespace === 'default'
    ? label
    : label.append(' in ').appendKey(namespace);
}

export function getObjectKeys({
  resource,
  namespace,
  name,
}: Pick<ApiRequest, 'resource' | 'namespace' | 'name'>): readonly KeyRange[] {
  if (name !== undefined) return [singleKeyRange(`${resource}/${namespace ?? ''}/${name}`)];
  const prefix = namespace === undefined ? resource : `${resource}/${namespace}`;
  // '0' is the character after '/', so this range covers everything under the prefix.
  return [{ from: `${prefix}/`, to: `${prefix}0` }];
}

/**
 * Returns the singular of a resource name, using English plural rules. API discovery is not used, because it
 * lags behind for a new kind, and request names must be the same in every run.
 */
function singularize(plural: string): string {
  if (plural === 'endpoints') return plural;
  if (plural.endsWith('ies')) return `${plural.slice(0, -3)}y`;
  return /(ss|sh|x|(?<!ca)ch|(?<![ao])us|redis)es$/.test(plural)
    ? plural.slice(0, -2)
    : plural.replace(/s$/, '');
}
