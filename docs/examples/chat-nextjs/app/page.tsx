import { chatChannel } from '../lib/channel';
import { nodeUrl } from '../lib/events';
import { loadMessages } from '../lib/store';
import { currentUser } from '../lib/user';
import { Chat } from './chat';

export default async function Page() {
  const user = await currentUser();
  if (!user) {
    return (
      <form method="post" action="/login">
        <input name="name" placeholder="Your name" pattern="[a-zA-Z]{1,32}" required autoFocus />
      </form>
    );
  }

  const id = 'first'; // For several chats per user, take the ID from the URL.
  return <Chat key={user} id={id} user={user} node={nodeUrl} saved={loadMessages(chatChannel(user, id))} />;
}
