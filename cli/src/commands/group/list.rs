//! `headwater group list`.

use futures::{StreamExt as _, stream};
use headwater_client::types::Group;
use headwater_settings::LagTotal;

use super::views::GroupList;
use crate::commands::listing::{CONCURRENT_REQUESTS_MAX, ListArgs};
use crate::failure::{Failure, Outcome};
use crate::output::{Format, print};
use crate::session::Session;

pub(super) async fn run(args: ListArgs, session: &Session) -> Outcome {
    let (admin, target) = session.admin("list groups").await?;
    let namespace = args.namespace(session, target);
    let groups = admin.list_groups(namespace.as_deref()).await;
    let groups = groups.map_err(|error| Failure::from_client("list groups", &error))?;
    if groups.is_empty() {
        let note = "there are no groups yet; `headwater consume -g NAME TOPIC` creates one";
        session.ui.note(note);
    }
    if args.output.output == Format::Table
        && let Ok(queues) = admin.list_queues(namespace.as_deref()).await
        && !queues.is_empty()
    {
        session
            .ui
            .note("queues are not shown; `headwater queue list` lists them");
    }
    let with_lag = async |group: Group| {
        let name = format!("{}/{}", group.namespace, group.name);
        let mut partitions = Vec::new();
        if args.output.output != Format::Name {
            match admin.get_group(&name).await {
                Ok(described) => partitions = described.partitions,
                Err(error) => session
                    .ui
                    .warn(format!("the lag of {name} is unknown: {error}")),
            }
        }
        let lags = partitions.iter().map(|it| it.lag.map(i64::unsigned_abs));
        (group, LagTotal::sum(lags))
    };
    let groups = stream::iter(groups).map(&with_lag);
    let groups: Vec<_> = groups.buffered(CONCURRENT_REQUESTS_MAX).collect().await;
    print(args.output.output, &GroupList::from(groups))
}
