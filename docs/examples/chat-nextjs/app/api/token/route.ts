import { chatChannel } from '../../../lib/channel';
import { events } from '../../../lib/events';
import { currentUser } from '../../../lib/user';

export async function GET() {
  const user = await currentUser();
  if (!user) return new Response('Not signed in', { status: 401 });

  const ownChats = chatChannel(user, '*');
  return Response.json(await events.token(user, { subscribe: ownChats, end: ownChats, expires: 600 }));
}
