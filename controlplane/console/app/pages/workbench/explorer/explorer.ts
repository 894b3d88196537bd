import type { Endpoint, Tenant } from "tessera-sdk";
import { type BackgroundNotice, type BackgroundTask, backgroundTask, keepInBackground } from "../../../api/background";
import type { Search } from "../../../api/search";
import { Store } from "../../../api/store";
import { Connection, type ConnectionState } from "../connection";
import { tokenIdentity } from "../logins";
import { messageOfPacket } from "../packets";
import { initialWishes, rememberWishes } from "../remembered";
import { Subscriptions, type Wish } from "../subscriptions";
import { TWO_LEVELS } from "./rows";
import { LiveTree } from "./tree";

/** The explorer without its looks. It outlasts its page. */
export class Explorer implements BackgroundTask {
  readonly tenantId: string;
  readonly link: BackgroundTask["link"];
  readonly notice = new Store<BackgroundNotice | undefined>(undefined);
  /** Messages change the tree in place. It is replaced when it is cleared. */
  readonly tree = new Store(new LiveTree());
  readonly expansion = new Store(TWO_LEVELS);
  /** When the tree began to receive again after its last gap. */
  readonly resumedAt = new Store<number | undefined>(undefined);
  readonly subscriptions: Subscriptions;
  readonly connection = new Connection({
    onOpen: (client, occasion) => {
      if (occasion !== "start" || this.tree.get().root.messageCount > 0) this.resumedAt.set(Date.now());
      this.subscriptions.restore(client, occasion !== "renewal");
    },
    onMessage: (packet) => this.tree.get().add(messageOfPacket(packet), Date.now()),
  });
  /** What the page's address had last, for a return by a link that has no query. */
  lastSearch: Search = {};
  #hasStarted = false;

  /** The one that runs for this tenant, or a new one. */
  static of(tenant: Tenant): Explorer {
    const task = backgroundTask.get();
    return task instanceof Explorer && task.tenantId === tenant.id ? task : new Explorer(tenant);
  }

  private constructor({ id, slug }: Tenant) {
    this.tenantId = id;
    this.link = { to: "/tenants/$tenant/explorer", params: { tenant: slug } };
    const [remembered] = initialWishes("explorer", id, undefined);
    this.subscriptions = new Subscriptions([wishFor(remembered?.filter ?? "#")]);
    const { state } = this.connection;
    state.subscribe(() => this.notice.set(noticeOf(state.get(), slug)));
  }

  get filter(): string {
    return this.subscriptions.list.get()[0]?.filter ?? "#";
  }

  /** An explorer that the user has stopped stays so when its page is opened again. */
  startOnce(endpoints: readonly Endpoint[]): void {
    if (!this.#hasStarted) this.start(endpoints);
  }

  start(endpoints: readonly Endpoint[]): void {
    this.#hasStarted = true;
    keepInBackground(this);
    this.connection.open(endpoints, tokenIdentity(this.tenantId, "explorer"));
  }

  /** Begins anew. On the former connection, messages for the former filter could still arrive. */
  changeFilter(endpoints: readonly Endpoint[], filter: string): void {
    const wishes = [wishFor(filter)];
    this.subscriptions.replace(wishes);
    rememberWishes("explorer", this.tenantId, wishes);
    this.clear();
    this.start(endpoints);
  }

  stop(): void {
    this.connection.close();
  }

  clear(): void {
    this.tree.set(new LiveTree());
    this.resumedAt.set(undefined);
  }

  discard(): void {
    this.stop();
    this.clear();
  }
}

/** With a higher QoS, a slow browser could hold back the tenant's publishers. */
function wishFor(filter: string): Wish {
  return { filter, qos: 0 };
}

function noticeOf(state: ConnectionState, slug: string): BackgroundNotice | undefined {
  const subject = `The topic explorer for ${slug}`;
  if (state.kind === "open")
    return { state: "running", text: `${subject} is running. Its messages count toward usage.` };
  if (state.kind === "opening") return { state: "waiting", text: `${subject} is connecting.` };
  return state.error === undefined ? undefined : { state: "failed", text: `${subject} is disconnected.` };
}
