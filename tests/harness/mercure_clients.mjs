// Clients of a Mercure hub that others have written.
import { Program } from './process.mjs';

const folder = '/usr/share/php/Symfony/Component';

/** Symfony's own client publishes the updates that come as JSON lines of [topics, data, private]. */
const publisher = `
require '${folder}/Mercure/autoload.php';
require '${folder}/HttpClient/autoload.php';
use Symfony\\Component\\Mercure\\{Hub, Update};
use Symfony\\Component\\Mercure\\Jwt\\StaticTokenProvider;
$hub = new Hub($argv[1], new StaticTokenProvider($argv[2]));
foreach (json_decode($argv[3]) as [$topics, $data, $private]) {
  echo $hub->publish(new Update($topics, $data, $private)), "\\n";
}`;

/** Symfony's client for event streams prints each event as a line of JSON. */
const subscriber = `
require '${folder}/HttpClient/autoload.php';
use Symfony\\Component\\HttpClient\\Chunk\\ServerSentEvent;
use Symfony\\Component\\HttpClient\\{EventSourceHttpClient, HttpClient};
$client = new EventSourceHttpClient(HttpClient::create());
$source = $client->connect($argv[1], ['headers' => ['Authorization' => 'Bearer '.$argv[2]]]);
while (true) foreach ($client->stream($source, 2) as $chunk) {
  if ($chunk->isTimeout()) continue;
  if ($chunk instanceof ServerSentEvent) echo json_encode([$chunk->getId(), $chunk->getData()]), "\\n";
}`;

const php = (stage, code, args) => {
  const program = new Program(['-r', code, '--', ...args], { program: 'php' });
  stage.defer(() => (program.signal('SIGKILL'), program.exited));
  return program;
};

/** Publishes by Symfony, and gives the ids. */
export async function publishBySymfony(stage, url, token, updates) {
  const program = php(stage, publisher, [url, token, JSON.stringify(updates)]);
  const { code } = await program.exited;
  if (code !== 0) throw new Error(program.output);
  return program.stdout.trim().split('\n');
}

/** A subscriber of Symfony; gives a function that returns its events as [id, data]. */
export function listenBySymfony(stage, url, token) {
  const program = php(stage, subscriber, [url, token]);
  return () => {
    if (program.ended) throw new Error(program.output);
    return program.stdout
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line));
  };
}
