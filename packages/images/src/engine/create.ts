// Creates containers and networks. By default dockerode also copies all options into the request
// URL. The keys and passwords of a cloud-config would then appear in proxy logs, and a large one
// would exceed the URL length limit.
import type Docker from 'dockerode';

export function createContainer(
  { docker }: { readonly docker: Docker },
  { name, ...body }: Docker.ContainerCreateOptions,
): Promise<Docker.Container> {
  return docker.createContainer(splitQueryAndBody(name === undefined ? {} : { name }, body));
}

export function createNetwork(
  { docker }: { readonly docker: Docker },
  body: Docker.NetworkCreateOptions,
): Promise<Docker.Network> {
  return docker.createNetwork(splitQueryAndBody({}, body));
}

/** Builds dockerode's form for separate query and body parameters, which its types do not declare. */
function splitQueryAndBody<T extends object>(
  query: Readonly<Record<string, string>>,
  body: Partial<T>,
): T {
  return { _query: query, _body: body } as unknown as T;
}
