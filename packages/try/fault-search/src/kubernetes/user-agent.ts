// Advice on giving an operator its own user agent, which distinguishes its requests from the test's.
const goExample =
  'mgr, err := ctrl.NewManager(rest.AddUserAgent(rest.CopyConfig(cfg), "manager"), options)';
const examplesByProgram: readonly (readonly [RegExp, string])[] = [
  [
    /\b(mvnw?|gradlew?|java)\b/,
    'new KubernetesClientBuilder().withConfig(new ConfigBuilder(config).withUserAgent("manager").build()).build()',
  ],
  [
    /\bcargo\b/,
    'config.headers.push((http::header::USER_AGENT, http::HeaderValue::from_static("manager")));',
  ],
  [/\b(node|npm|npx|vitest|jest|mocha|python[\d.]*|pytest)\b/, 'User-Agent: manager'],
];

/** Returns the advice with a code example. The example's language is guessed from the runner and the command. */
export function formatUserAgentAdvice(
  runner: string | undefined,
  command: readonly string[],
): readonly string[] {
  const programs = [runner, command[0]].join(' ');
  const [, example = goExample] =
    examplesByProgram.find(([pattern]) => pattern.test(programs)) ?? [];
  return [
    "To let Corral distinguish the operator's requests from the test's, set a separate user agent on the operator's client:",
    example,
    ...(command.some((argument) => /^--?race$/.test(argument))
      ? ['Or remove -race, so that Corral can identify the sender of each request through Ginkgo.']
      : []),
  ];
}
