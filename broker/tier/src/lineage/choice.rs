//! Chooses the cluster to restore: the only one that no other cluster has replaced.
//!
//! The time of the last write is no guide, because a forgotten test restore (a drill) can write
//! later than the cluster that it copied.

use std::collections::BTreeSet;

use uuid::Uuid;

use super::{Candidate, Lineage, RestoreParameters};

/// The criteria by which a new cluster chooses the cluster to restore from.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Search {
    /// The id of the cluster being created. An earlier attempt at this restore may already have
    /// fenced the old cluster, which means taking over its objects. A fence with this id does not
    /// keep the search from choosing that old cluster again.
    pub new_cluster: Uuid,
    /// The name of the `Cluster` resource on Kubernetes.
    ///
    /// The resource's `restoreFrom` setting stays in place after a restore, and applies again after
    /// the next disaster. That second restore must not return to the old state. So if a name is
    /// set, `parameters.cluster` also matches that cluster's successors, and `parameters.until_ms`
    /// applies only to the first restore.
    pub name: Option<String>,
    /// Whether the new cluster may start empty if the bucket has no cluster with its name.
    pub is_optional: bool,
    pub parameters: RestoreParameters,
}

/// The result of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Choice {
    /// The new cluster's lineage. Its parent is the cluster to restore, or `None` for a first start.
    pub lineage: Lineage,
    /// The point in time to restore to. `None` if the cluster to restore was itself already
    /// restored to the requested time.
    pub until_ms: Option<i64>,
}

/// The reason that a search needs the user's decision.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NoChoice {
    /// The requested cluster is not in the bucket.
    NotFound(Uuid),
    Adopted {
        cluster: Uuid,
        adopter: String,
    },
    NothingRestorable,
    /// Each of these clusters may have records that the others lack.
    Ambiguous(Vec<Uuid>),
    /// No cluster has the requested name, but a cluster without a name may be the one to restore.
    Unnamed,
}

impl Search {
    /// Chooses among all clusters of a bucket.
    pub fn choose(&self, all: &[Candidate]) -> Result<Choice, NoChoice> {
        if let Some(requested) = self.parameters.cluster
            && !all.iter().any(|candidate| candidate.cluster == requested)
        {
            return Err(NoChoice::NotFound(requested));
        }
        let is_eligible = |candidate: &&Candidate| {
            candidate.has_metadata && (!candidate.is_drill() || self.is_requested(candidate))
        };
        let eligible: Vec<&Candidate> = all.iter().filter(is_eligible).collect();
        let mut lineage = Lineage {
            name: self.name.clone(),
            parameters: self.parameters.clone(),
            ..Lineage::default()
        };
        let mut scope = self.scope(&eligible);
        if scope.is_empty() && self.parameters.cluster.is_none() {
            if self.is_optional {
                check_all_named(&eligible)?;
                return Ok(Choice {
                    lineage,
                    until_ms: None,
                });
            }
            scope.clone_from(&eligible);
        }
        let source = self.newest(&scope)?;
        lineage.parent = Some(source.cluster);
        if !self.parameters.drill {
            // If a cluster was restored more than once, its lineage has several branches. Record
            // the new cluster as replacing the other branches too, so that the next restore needs
            // no decision from the user.
            let is_replaced = |candidate: &&Candidate| match (candidate.name(), &self.name) {
                (Some(other), Some(own)) => other == own,
                _ => descendants(candidate, &eligible).contains(&source.cluster),
            };
            let replaced = eligible.iter().copied().filter(is_replaced);
            lineage.predecessors = replaced
                .map(|candidate| (candidate.cluster, candidate.revision))
                .collect();
        }
        let applied_ms = source
            .lineage
            .as_ref()
            .and_then(|lineage| lineage.parameters.until_ms);
        let until_ms = self
            .parameters
            .until_ms
            .filter(|ms| self.name.is_none() || Some(*ms) != applied_ms);
        Ok(Choice { lineage, until_ms })
    }

    fn is_requested(&self, candidate: &Candidate) -> bool {
        self.parameters.cluster == Some(candidate.cluster)
    }

    /// Returns the candidates that match the requested cluster id or name.
    fn scope<'a>(&self, eligible: &[&'a Candidate]) -> Vec<&'a Candidate> {
        let candidates = eligible.iter().copied();
        let Some(name) = self.name.as_deref() else {
            return candidates
                .filter(|candidate| self.is_requested(candidate))
                .collect();
        };
        let is_root = |candidate: &Candidate| match self.parameters.cluster {
            Some(requested) => candidate.cluster == requested,
            None => candidate.name() == Some(name),
        };
        let roots = candidates.clone().filter(|candidate| is_root(candidate));
        let related: BTreeSet<Uuid> = roots.flat_map(|root| descendants(root, eligible)).collect();
        let is_in_scope = |candidate: &&Candidate| {
            let may_have_name = candidate.lineage.is_none() || candidate.name() == Some(name);
            is_root(candidate)
                || (may_have_name && related.contains(&candidate.cluster))
                || (candidate.is_lineage_damaged && !related.is_empty())
        };
        candidates.filter(is_in_scope).collect()
    }

    fn newest<'a>(&self, scope: &[&'a Candidate]) -> Result<&'a Candidate, NoChoice> {
        let included = || {
            scope
                .iter()
                .copied()
                .filter(|candidate| !self.parameters.excluded.contains(&candidate.cluster))
        };
        let own_id = self.new_cluster.to_string();
        let mut newest = Vec::new();
        let mut obstacle = NoChoice::NothingRestorable;
        for candidate in included().filter(|old| !included().any(|new| new.succeeds(old))) {
            match candidate
                .adopter
                .clone()
                .filter(|adopter| *adopter != own_id)
            {
                Some(adopter) => {
                    obstacle = NoChoice::Adopted {
                        cluster: candidate.cluster,
                        adopter,
                    }
                }
                None => newest.push(candidate),
            }
        }
        match newest.as_slice() {
            [] => Err(obstacle),
            [only] => Ok(only),
            several => Err(NoChoice::Ambiguous(
                several.iter().map(|candidate| candidate.cluster).collect(),
            )),
        }
    }
}

/// Checks that every cluster has a name, or a successor with one.
fn check_all_named(candidates: &[&Candidate]) -> Result<(), NoChoice> {
    let named = || {
        candidates
            .iter()
            .filter(|candidate| candidate.name().is_some())
    };
    let is_known = |old: &&Candidate| old.name().is_some() || named().any(|new| new.succeeds(old));
    candidates
        .iter()
        .all(is_known)
        .then_some(())
        .ok_or(NoChoice::Unnamed)
}

/// Returns `root` and the clusters that descend from it in any number of restores.
fn descendants<'a>(root: &'a Candidate, candidates: &[&'a Candidate]) -> BTreeSet<Uuid> {
    let mut found = BTreeSet::from([root.cluster]);
    let mut pending = vec![root];
    while let Some(parent) = pending.pop() {
        for &child in candidates {
            if child.descends_from(parent) && found.insert(child.cluster) {
                pending.push(child);
            }
        }
    }
    found
}
