// Logging in: the page then has the rights of this user.
import { Component, h } from "preact";
import { route } from "../parts/route";
import { askJson, loginEnded, useToken } from "../parts/server";
import type { Login, Page } from "./api";
import { Card } from "./card";
import { focusFirst, typed } from "./field";

interface Props {
  page: Page;
}

interface State {
  user: string;
  password: string;
  isEtcdUser: boolean;
  error: string;
  busy: boolean;
}

export class LoginView extends Component<Props, State> {
  state: State = { user: "", password: "", isEtcdUser: false, error: "", busy: false };

  componentDidMount(): void {
    focusFirst(this.base);
  }

  private send = async (event: Event): Promise<void> => {
    event.preventDefault();
    const { user, password, isEtcdUser } = this.state, isOwnView = route().view === "login";
    this.setState({ busy: true, error: "" });
    try {
      useToken((await askJson<Login>("/v1/login", { user, password, ...(isEtcdUser && { as: "etcd" }) })).token);
      if (isOwnView) history.back();
    } catch (error) {
      this.setState({ busy: false, password: "", error: (error as Error).message });
    }
  };

  render({ page }: Props, { user, password, isEtcdUser, error, busy }: State): JSX.Element {
    return <div class="grid"><Card title="Log in" wide={5}>
      <form class="change" onSubmit={this.send}>
        <label>User<input class="field" name="user" autocomplete="username" data-first required value={user}
          onInput={typed((user) => this.setState({ user }))} /></label>
        <label>Password<input class="field" name="password" type="password" autocomplete="current-password"
          value={password} onInput={typed((password) => this.setState({ password }))} /></label>
        {page.has_etcd && <label><input type="checkbox" name="etcd" checked={isEtcdUser}
          onChange={() => this.setState({ isEtcdUser: !isEtcdUser })} /> This is a user of the etcd API</label>}
        {(error || loginEnded) && <p class="notice" role="alert">{error || `${loginEnded[0].toUpperCase()}${loginEnded.slice(1)}.`}</p>}
        <p class="buttons"><button class="btn main" disabled={busy}>Log in</button></p>
      </form>
      <p class="small soft">The console uses this user's permissions until you close it. {!page.needs_login && <span>A name
        that is not a configured user logs in as a digest identity, as with <code>addauth digest</code>.</span>}</p>
    </Card></div>;
  }
}

export async function logOut(): Promise<void> {
  await askJson("/v1/logout", {}).catch(() => null);
  useToken("");
}
