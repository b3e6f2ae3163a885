//! A Cluster `demo` with fake brokers, and an API server that stores what is applied.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

use futures::FutureExt as _;
use futures::future::ready;
use headwater_crds::{Mirror, MirrorStatus, ready_reason};
use headwater_proto::v1::{self, MirrorState};
use k8s_openapi::api::core::v1::Secret;
use kube::runtime::{reflector, watcher};
use serde_json::{Value, from_value, json};
use tokio::sync::oneshot;

use crate::brokers::{BrokerEndpoint, BrokerError, MirrorChange, MirrorService, ResponseFuture};
use crate::context::Context;
use crate::directory::ClusterKey;
use crate::mirror::reconciler::Reconciler;
use crate::{fake, secrets};

const MIRRORS: &str = "/apis/headwater.dev/v1alpha1/namespaces/headwater/mirrors";
pub(super) const SECRETS: &str = "/api/v1/namespaces/headwater/secrets";
pub(super) const STATEFUL_SET: &str = "/apis/apps/v1/namespaces/headwater/statefulsets/demo";

type Objects = BTreeMap<String, Value>;

#[derive(Default)]
pub(super) struct FakeBrokers {
    pub(super) mirrors: BTreeMap<String, v1::Mirror>,
    pub(super) changes: Vec<MirrorChange>,
    /// If set, every change fails with this error.
    pub(super) error: Option<BrokerError>,
    /// The promotion requests that await a response, each with the sender for that response.
    pub(super) promotions: Vec<(
        v1::PromoteMirrorRequest,
        oneshot::Sender<v1::PromoteMirrorResponse>,
    )>,
}

impl MirrorService for Mutex<FakeBrokers> {
    fn get(&self, _: &BrokerEndpoint, name: String) -> ResponseFuture<Option<v1::Mirror>> {
        ready(Ok(self.lock().unwrap().mirrors.get(&name).cloned())).boxed()
    }

    fn change(&self, _: &BrokerEndpoint, name: String, change: MirrorChange) -> ResponseFuture<()> {
        let mut brokers = self.lock().unwrap();
        if let Some(error) = brokers.error.clone() {
            return ready(Err(error)).boxed();
        }
        brokers.changes.push(change.clone());
        let mirror = brokers.mirrors.entry(name.clone()).or_default();
        mirror.name = name.clone();
        match change {
            MirrorChange::Create(config) | MirrorChange::Update(config) => {
                mirror.config = Some(config)
            }
            MirrorChange::Pause => mirror.paused = true,
            MirrorChange::Resume => mirror.paused = false,
            MirrorChange::Delete => drop(brokers.mirrors.remove(&name)),
        }
        ready(Ok(())).boxed()
    }

    fn promote(
        &self,
        _: &BrokerEndpoint,
        request: v1::PromoteMirrorRequest,
    ) -> ResponseFuture<v1::PromoteMirrorResponse> {
        let (sender, response) = oneshot::channel();
        self.lock().unwrap().promotions.push((request, sender));
        response.map(|it| Ok(it.unwrap())).boxed()
    }
}

pub(super) fn topic(state: MirrorState, lag: Option<i64>) -> v1::MirroredTopic {
    v1::MirroredTopic {
        state: state.into(),
        lag,
        ..Default::default()
    }
}

fn cluster_key() -> ClusterKey {
    ("headwater".to_owned(), "demo".to_owned())
}

fn serve(objects: &mut Objects, (method, path, mut body): fake::RecordedRequest) -> (u16, Value) {
    let object = path.trim_end_matches("/status");
    if object != path {
        objects.get_mut(object).unwrap()["status"] = body["status"].take();
    } else if method != "GET" {
        objects.insert(path.clone(), body);
    }
    fake::read(objects, object)
}

pub(super) struct World {
    context: Arc<Context>,
    objects: Arc<Mutex<Objects>>,
    brokers: Arc<Mutex<FakeBrokers>>,
    reconciler: Reconciler,
}

impl World {
    pub(super) fn new() -> World {
        let children = include_str!("../../cluster/tests/minimal-children.yaml");
        let set = serde_yaml::from_str(children.rsplit("---\n").next().unwrap()).unwrap();
        let objects = Arc::new(Mutex::new(Objects::from([(STATEFUL_SET.to_owned(), set)])));
        let served = objects.clone();
        let client =
            fake::client(move |request| ready(serve(&mut served.lock().unwrap(), request)));
        let context = fake::context_with_client(client);
        let (store, mut writer) = reflector::store();
        let mut cluster = fake::deleted_cluster();
        cluster.metadata.deletion_timestamp = None;
        writer.apply_watcher_event(&watcher::Event::Apply(cluster));
        context.clusters["headwater"].get_or_init(|| store);
        let endpoint = BrokerEndpoint {
            address: "fake".to_owned(),
            secret: String::new(),
            trust: None,
        };
        context.directory.update(cluster_key(), vec![endpoint]);
        let brokers = Arc::new(Mutex::new(FakeBrokers::default()));
        let reconciler = Reconciler::new(cluster_key(), brokers.clone());
        World {
            context,
            objects,
            brokers,
            reconciler,
        }
    }

    /// Returns a world with the Mirror `old`, whose one topic has caught up.
    pub(super) async fn mirroring() -> World {
        let mut world = World::new();
        world.apply("old", json!({})).await;
        world.brokers().changes.clear();
        world
            .brokers()
            .mirrors
            .entry("old".into())
            .and_modify(|actual| {
                actual.source_cluster_id = "source".to_owned();
                actual.topics = vec![topic(MirrorState::Mirroring, Some(0))];
            });
        world
    }

    pub(super) fn objects(&self) -> MutexGuard<'_, Objects> {
        self.objects.lock().unwrap()
    }

    pub(super) fn brokers(&self) -> MutexGuard<'_, FakeBrokers> {
        self.brokers.lock().unwrap()
    }

    /// Replaces a Mirror's spec, reconciles, and returns the reason in the Mirror's status.
    pub(super) async fn apply(&mut self, name: &str, mut spec: Value) -> String {
        let fields = spec.as_object_mut().unwrap();
        fields
            .entry("clusterRef")
            .or_insert(json!({"name": "demo"}));
        fields
            .entry("source")
            .or_insert(json!({"bootstrapServers": ["kafka:9092"]}));
        let new = json!({"metadata": {"name": name, "namespace": "headwater", "uid": secrets::generate()}});
        self.objects()
            .entry(format!("{MIRRORS}/{name}"))
            .or_insert(new)["spec"] = spec;
        self.reconcile().await;
        ready_reason(&self.status(name).conditions)
            .unwrap()
            .to_owned()
    }

    pub(super) fn delete(&self, name: &str) {
        self.objects().remove(&format!("{MIRRORS}/{name}"));
    }

    pub(super) fn put_secret(&self, name: &str, values: &[(&str, &str)]) {
        let data = secrets::data(values.iter().map(|it| (it.0, it.1.to_owned())));
        self.objects().insert(
            format!("{SECRETS}/{name}"),
            json!({"metadata": {}, "data": data}),
        );
    }

    pub(super) fn restart_operator(&mut self) {
        self.reconciler = Reconciler::new(cluster_key(), self.brokers.clone());
    }

    pub(super) async fn reconcile(&mut self) {
        let mirrors = self.mirrors();
        self.reconciler.reconcile(&self.context, &mirrors).await;
    }

    /// Responds to the oldest promotion, reconciles, and returns its request.
    pub(super) async fn respond(
        &mut self,
        response: v1::PromoteMirrorResponse,
    ) -> v1::PromoteMirrorRequest {
        let (request, sender) = self.brokers().promotions.remove(0);
        sender.send(response).unwrap();
        let mirrors = self.mirrors();
        loop {
            tokio::task::yield_now().await;
            if self.reconciler.is_due(&mirrors) {
                self.reconcile().await;
                return request;
            }
        }
    }

    pub(super) fn status(&self, name: &str) -> MirrorStatus {
        from_value(self.objects()[&format!("{MIRRORS}/{name}")]["status"].clone()).unwrap()
    }

    /// Returns the files that the brokers have.
    pub(super) fn files(&self) -> BTreeMap<String, String> {
        let secret = self
            .objects()
            .get(&format!("{SECRETS}/demo-mirror-sources"))
            .cloned();
        let data = secret.and_then(|it| from_value::<Secret>(it).unwrap().data);
        data.into_iter()
            .flatten()
            .map(|(key, value)| (key, String::from_utf8(value.0).unwrap()))
            .collect()
    }

    fn mirrors(&self) -> Vec<Arc<Mirror>> {
        let objects = self.objects();
        let mirrors = objects.iter().filter(|it| it.0.starts_with(MIRRORS));
        mirrors
            .map(|it| Arc::new(from_value(it.1.clone()).unwrap()))
            .collect()
    }
}
