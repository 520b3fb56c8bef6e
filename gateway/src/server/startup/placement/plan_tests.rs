//! The planner on the examples of `hosts.txt`, and on random hosts.

use super::machine::{Machine, physical_cores};
use super::plan::*;
use clap::ValueEnum;
use config::Placement;
use proptest::prelude::*;
use std::collections::BTreeSet;
use std::path::Path;
use sys::threads::cpu::{format_core_list, parse_core_list};
use sys::threads::topology::{Cpu, read_topology};

const ANY: Constraints =
    Constraints { placement: Placement::Auto, gateways: None, has_publisher: true };

/// A section of `hosts.txt`.
struct Example {
    name: &'static str,
    machine: Machine,
    plans: Vec<(Vec<Constraints>, &'static str)>,
}

fn examples(test: &str) -> Vec<Example> {
    let sections = include_str!("hosts.txt").split("\n== ").skip(1);
    let examples = Vec::from_iter(sections.map(|section| example(test, section)));
    assert!(examples.len() > 15);
    examples
}

fn example(test: &str, section: &'static str) -> Example {
    let (name, lines) = section.split_once('\n').unwrap();
    let values = |key: &'static str| lines.lines().filter_map(move |l| l.strip_prefix(key));
    let arguments = |key| values(key).flat_map(str::split_whitespace);
    let list = |key| arguments(key).next().map(|list| parse_core_list(list).unwrap());

    let root = testkit::scratch(test);
    let write = |path: String, text: &str| {
        let file = root.join("sys/devices/system").join(path);
        std::fs::create_dir_all(file.parent().unwrap()).unwrap();
        std::fs::write(file, format!("{text}\n")).unwrap();
    };
    write("cpu/online".into(), arguments("online").next().unwrap());
    write("cpu/nohz_full".into(), arguments("nohz").next().unwrap_or("(null)"));
    for cpu in list("online").unwrap() {
        let is_slow = list("slow").is_some_and(|slow| slow.contains(&cpu));
        write(format!("cpu/cpu{cpu}/cpu_capacity"), if is_slow { "446" } else { "1024" });
    }
    write("cpu/isolated".into(), arguments("isolated").next().unwrap_or(""));
    for (key, file) in [
        ("siblings", "topology/thread_siblings_list"),
        ("siblings", "cache/index0/shared_cpu_list"),
        ("l3", "cache/index3/shared_cpu_list"),
    ] {
        for group in arguments(key) {
            for cpu in parse_core_list(group).unwrap() {
                write(format!("cpu/cpu{cpu}/{file}"), group);
            }
        }
    }
    for (node, cpus) in arguments("nodes").enumerate() {
        write(format!("node/node{node}/cpulist"), cpus);
        write("node/online".into(), &format_core_list(&Vec::from_iter(0..=node)));
    }
    let cpuset = list("cpuset").unwrap_or_else(|| (0..256).collect());
    let cpus = read_topology(&root, &cpuset).unwrap();
    std::fs::remove_dir_all(root).unwrap();

    let by_default = cpus.iter().filter(|cpu| !cpu.is_isolated).map(|cpu| cpu.id).collect();
    let quota = arguments("quota").next().map(|cpus| cpus.parse().unwrap());
    let machine = Machine { cpus, mask: list("mask").unwrap_or(by_default), quota };
    let constraints = |keys: &str| {
        let mut keys = keys.split_whitespace();
        let placement = Placement::from_str(keys.next().unwrap(), false).unwrap();
        Constraints { placement, gateways: keys.next().map(|n| n.parse().unwrap()), ..ANY }
    };
    let expectation = |line: &'static str| {
        let (partitions, expected) = line.split_once("-> ").unwrap();
        (partitions.split('|').map(constraints).collect(), expected)
    };
    Example { name, machine, plans: values("plan").map(expectation).collect() }
}

#[test]
fn each_example_gets_its_plans() {
    let mut wrong = Vec::new();
    for Example { name, machine, plans } in examples("plans") {
        assert!(!plans.is_empty(), "{name}");
        for (constraints, expected) in plans {
            let planned = plan(&machine, &constraints, &[]);
            let describe =
                |plans: Vec<Plan>| Vec::from_iter(plans.iter().map(Plan::to_string)).join(" | ");
            let seen = planned.map_or_else(|error| format!("{error:?}"), describe);
            if seen != expected {
                wrong.push(format!("{name}, {constraints:?}:\n  {seen}\n  not {expected}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn the_invariants_hold_for_each_example_under_all_constraints() {
    let mut all =
        vec![Constraints { placement: Placement::Fused, gateways: None, has_publisher: true }];
    for placement in [Placement::Auto, Placement::Split] {
        let counts = (1..=16).map(Some).chain([None]);
        all.extend(counts.map(|gateways| Constraints { placement, gateways, has_publisher: true }));
    }
    for Example { name, machine, .. } in examples("invariants") {
        let usable = machine.usable();
        for &constraints in &all {
            println!("{name}, {constraints:?}");
            match plan(&machine, &[constraints], &[]) {
                Ok(plans) => check(&machine, constraints, &plans[0]),
                Err(PlanError::TooFewCores { .. }) => panic!("one partition can use all siblings"),
                Err(PlanError::OnlyIsolated) => assert!(usable.iter().all(|c| c.is_isolated)),
                Err(PlanError::TooFewCpus { needed, .. }) => {
                    let gateways = usize::from(constraints.gateways.unwrap_or(1));
                    let is_split = constraints.placement == Placement::Split || gateways > 1;
                    assert_eq!(needed, gateways + usize::from(is_split) + 1);
                    assert!(needed > usable.len());
                }
            }
        }
    }
}

fn check(machine: &Machine, constraints: Constraints, plan: &Plan) {
    let usable = machine.usable();
    let cpu = |id: usize| *usable.iter().find(|cpu| cpu.id == id).expect("a usable CPU");
    let pinned = Vec::from_iter(plan.pinned.iter().map(|(_, id)| cpu(*id)));
    let shared = Vec::from_iter(plan.shared.iter().copied().map(cpu));
    let shadows = plan.cpus_of(Thread::Shadow).count();
    let publishers = plan.cpus_of(Thread::Publisher).count();
    let hot = &pinned[..pinned.len() - shadows - publishers];

    let ids = BTreeSet::from_iter(pinned.iter().chain(&shared).map(|cpu| cpu.id));
    assert_eq!(ids.len(), pinned.len() + shared.len(), "a CPU is used twice");
    assert!(!shared.is_empty());
    assert!(shared.iter().all(|cpu| !cpu.is_isolated && machine.mask.contains(&cpu.id)));

    let is_fused = plan.cpus_of(Thread::Fused).count() == 1;
    let gateways = if is_fused { 1 } else { hot.len() - 1 };
    assert!(constraints.gateways.is_none_or(|wanted| usize::from(wanted) == gateways));
    assert_ne!(constraints.placement, if is_fused { Placement::Split } else { Placement::Fused });

    let cores = physical_cores(&usable);
    assert_eq!(shadows == 1, plan.cores >= 4 && cores >= hot.len() + 2);
    assert_eq!(publishers == 1, plan.cores >= hot.len() + 3);
    if cores > hot.len() {
        let on_core = |core| pinned.iter().chain(&shared).filter(|c| c.core == core).count();
        assert!(pinned.iter().all(|cpu| on_core(cpu.core) == 1), "a sibling is in use");
    }
    if constraints.placement == Placement::Auto && constraints.gateways.is_none() {
        let isolates = usable.iter().any(|cpu| cpu.is_isolated);
        for cpu in hot {
            assert_eq!((cpu.node, cpu.cache), (hot[0].node, hot[0].cache));
            assert!(cpu.id != 0 && cpu.is_isolated == isolates);
        }
    }
}

#[test]
fn siblings_and_a_quota_reduce_the_cores_that_count() {
    let examples = examples("count");
    let cores = |name: &str| {
        let machine = &examples.iter().find(|it| it.name.starts_with(name)).unwrap().machine;
        machine.count_cores(&machine.cpus)
    };
    assert_eq!([cores("Intel, 2 cores"), cores("Graviton, 64"), cores("Quota of 2")], [2, 64, 2]);
}

#[test]
fn without_sysfs_each_cpu_is_a_core_and_an_invalid_file_is_an_error() {
    let cpus = read_topology(Path::new("/nowhere"), &[2, 5]).unwrap();
    assert_eq!(Vec::from_iter(cpus.iter().map(|cpu| cpu.core)), [2, 5]);
    let root = testkit::scratch("invalid-sysfs");
    std::fs::create_dir_all(root.join("sys/devices/system/cpu")).unwrap();
    std::fs::write(root.join("sys/devices/system/cpu/online"), "all").unwrap();
    assert!(read_topology(&root, &[0]).unwrap_err().to_string().contains("cpu/online"));
    std::fs::remove_dir_all(root).unwrap();
}

fn plain_machine(cpus: usize, quota: Option<usize>) -> Machine {
    let mask = Vec::from_iter(0..cpus);
    Machine { cpus: read_topology(Path::new("/nowhere"), &mask).unwrap(), mask, quota }
}

#[test]
fn hot_threads_spin_only_if_the_quota_covers_all_partitions() {
    let may_spin = |quota, partitions| {
        plan(&plain_machine(4, quota), &vec![ANY; partitions], &[]).unwrap()[0].may_spin
    };
    assert!(may_spin(None, 1) && may_spin(Some(2), 1) && may_spin(Some(3), 2));
    assert!(!may_spin(Some(1), 1) && !may_spin(Some(2), 2));
}

#[test]
fn a_demo_without_a_spare_core_has_a_partition_on_each() {
    let machine = plain_machine(2, None);
    let plans = plan_without_spare_core(&machine, &[ANY; 2]).unwrap();
    assert_eq!(plans[0].to_string(), "gateway and engine 0 · others 0");
    assert_eq!(plans[1].to_string(), "gateway and engine 1 · others 1");
    assert_eq!(plan_without_spare_core(&machine, &[ANY; 3]), None);
}

#[test]
fn a_mask_is_a_share_if_the_other_partitions_can_have_as_much() {
    let is_share = |isolated: &[usize], mask: &[usize]| {
        let mut machine = plain_machine(8, None);
        isolated.iter().for_each(|cpu| machine.cpus[*cpu].is_isolated = true);
        machine.mask = mask.to_vec();
        machine.is_share_of(&machine.cpus, 2)
    };
    assert!(is_share(&[], &[4, 5, 6, 7]));
    assert!(is_share(&[6, 7], &[0, 1, 2, 3, 4, 5, 7]));
    assert!(!is_share(&[], &[2, 3, 4, 5, 6, 7]));
    assert!(!is_share(&[4, 5, 6, 7], &[0, 1, 2, 3]), "that is the default mask");
}

prop_compose! {
    /// Up to four nodes of unequal size. Any core but the first may be isolated.
    fn random_machine()(
        nodes in prop::collection::vec(1..10_usize, 1..=4),
        cpus_per_core in 1..=2_usize,
        cores_per_cache in 2..10_usize,
        isolated in prop_oneof![Just(0), Just(u64::MAX), any::<u64>()],
        quota in prop::option::weighted(0.2, 1..16_usize),
    ) -> Machine {
        let node_of = nodes.iter().enumerate().flat_map(|(node, cores)| vec![node; *cores]);
        let node_of = Vec::from_iter(node_of);
        let cpu = |id: usize| {
            let core = id % node_of.len();
            Cpu {
                id,
                core,
                cache: Some(core / cores_per_cache),
                node: node_of[core],
                is_isolated: core > 0 && isolated >> core & 1 == 1,
                is_tickless: false,
                is_slow: false,
            }
        };
        let cpus = Vec::from_iter((0..node_of.len() * cpus_per_core).map(cpu));
        let mask = cpus.iter().filter(|cpu| !cpu.is_isolated).map(|cpu| cpu.id).collect();
        Machine { cpus, mask, quota }
    }
}

fn random_constraints() -> impl Strategy<Value = Constraints> {
    prop_oneof![
        Just(ANY),
        Just(Constraints { placement: Placement::Fused, ..ANY }),
        Just(Constraints { placement: Placement::Split, ..ANY }),
        (1..4_u16).prop_map(|count| Constraints { gateways: Some(count), ..ANY }),
    ]
}

fn hot_cpus(machine: &Machine, plan: &Plan) -> Vec<Cpu> {
    let kinds = [Thread::Fused, Thread::Engine, Thread::Gateway].into_iter();
    kinds.flat_map(|kind| plan.cpus_of(kind)).map(|id| machine.cpus[id]).collect()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(2000))]

    #[test]
    fn no_core_is_used_twice_on_a_random_host(
        machine in random_machine(),
        partitions in prop::collection::vec(random_constraints(), 1..7),
        mut named in prop::collection::vec(1..30_usize, 0..2),
    ) {
        let cores = physical_cores(&machine.cpus);
        named.retain(|cpu| *cpu < cores);
        let threads: usize = partitions.iter().map(Constraints::threads_min).sum();
        let has_core_for_each = threads + named.len() < cores;
        let Ok(plans) = plan(&machine, &partitions, &named) else {
            prop_assert!(!has_core_for_each);
            return Ok(());
        };
        let mut used_cpus = BTreeSet::from_iter(named.iter().copied());
        let mut used_cores = used_cpus.clone();
        for plan in &plans {
            prop_assert!(plan.pinned.iter().all(|(_, cpu)| used_cpus.insert(*cpu)));
            let own = BTreeSet::from_iter(plan.pinned.iter().map(|(_, id)| machine.cpus[*id].core));
            prop_assert!(!has_core_for_each || own.len() == plan.pinned.len());
            prop_assert!(own.into_iter().all(|core| used_cores.insert(core)));
        }
        for plan in &plans {
            prop_assert!(!plan.shared.is_empty());
            let is_free = |cpu| machine.mask.contains(cpu) && !used_cpus.contains(cpu);
            prop_assert!(plan.shared.iter().all(is_free));
        }
    }

    #[test]
    fn each_partition_stays_on_one_node_of_a_random_host_if_all_fit(
        machine in random_machine(),
        constraints in random_constraints(),
        count in 1..6_usize,
    ) {
        let isolates = machine.cpus.iter().any(|cpu| cpu.is_isolated);
        let is_preferred = |cpu: &&Cpu| cpu.core != 0 && cpu.is_isolated == isolates;
        let places = |cores_each: usize| {
            let preferred = || machine.cpus.iter().filter(is_preferred);
            let on_node = |node| physical_cores(preferred().filter(|cpu| cpu.node == node));
            (0..4).map(|node| on_node(node) / cores_each).sum::<usize>()
        };
        if places(constraints.threads_min()) < count {
            return Ok(());
        }
        let plans = plan(&machine, &vec![constraints; count], &[]).unwrap();
        for plan in &plans {
            let hot = hot_cpus(&machine, plan);
            prop_assert!(hot.iter().all(|cpu| is_preferred(&cpu) && cpu.node == hot[0].node));
            // A common cache for several hot threads weighs more than the node of the helpers.
            if !isolates && hot.len() == 1 && places(3) >= count {
                let is_local = |(_, id): &(_, usize)| machine.cpus[*id].node == hot[0].node;
                prop_assert!(plan.pinned.iter().all(is_local));
            }
        }
    }
}
