using System.Diagnostics;
using System.Runtime.InteropServices;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Ports;
using KvStore.Ports.Runtime;
using KvStore.Redis.Server.Commands;
using KvStore.Redis.Server.Scripts;

namespace KvStore.Redis.Server.Info;

/// <summary>The sections of INFO that describe the node's process. Thread-safe.</summary>
internal sealed class ProcessSections(ListenerRuntime runtime)
{
    /// <summary>Asking the system for the peak takes about a millisecond.</summary>
    private static readonly TimeSpan PeakReadEvery = TimeSpan.FromSeconds(1);

    private volatile PeakMemory? _peak;
    private readonly long _startedAt = runtime.Time.GetTimestamp();
    private readonly long _startTime = runtime.Time.GetUtcNow().ToUnixTimeSeconds();
    private readonly long _startupMemory = Environment.WorkingSet;

    /// <summary>Clients detect a restart by it, and then send their scripts again.</summary>
    private readonly string _runId = runtime.Random.GetHexString(40, lowercase: true);

    public static void Cpu(InfoText text)
    {
        var cpu = Environment.CpuUsage;
        text.Seconds("used_cpu_sys", cpu.PrivilegedTime).Seconds("used_cpu_user", cpu.UserTime)
            .Seconds("used_cpu_sys_children", TimeSpan.Zero).Seconds("used_cpu_user_children", TimeSpan.Zero)
            .Seconds("used_cpu_sys_main_thread", TimeSpan.Zero).Seconds("used_cpu_user_main_thread", TimeSpan.Zero);
    }

    public void Server(InfoText text, RespSession session, ClusterId cluster)
    {
        var uptime = runtime.Time.GetElapsedTime(_startedAt);
        var (system, multiplexer) = OperatingSystem.IsLinux() ? ("Linux", "epoll")
            : OperatingSystem.IsWindows() ? ("Windows", "iocp")
            : (RuntimeInformation.OSDescription.Split(' ')[0], "kqueue");
        text.Add("redis_version", RespListener.RedisVersion)
            .Add("redis_git_sha1", "00000000").Zero("redis_git_dirty redis_build_id")
            .Add("redis_mode", RespListener.ModeOf(session))
            .Add("os", $"{system} {Environment.OSVersion.Version} {RuntimeInformation.OSArchitecture}")
            .Add("arch_bits", 8 * nint.Size).Add("monotonic_clock", ".NET Stopwatch").Add("multiplexing_api", multiplexer)
            .Add("atomicvar_api", ".NET Interlocked").Add("gcc_version", "0.0.0").Add("process_id", Environment.ProcessId)
            .Add("process_supervised", "no").Add("run_id", _runId).Add("tcp_port", session.LocalAddress?.Port ?? 0)
            .Add("server_time_usec", runtime.UnixMicroseconds)
            .Add("uptime_in_seconds", (long)uptime.TotalSeconds).Add("uptime_in_days", uptime.Days)
            .Zero("hz configured_hz lru_clock").Add("executable", Environment.ProcessPath ?? "").Add("config_file", "")
            .Zero("io_threads_active").Add("kvstore_version", Release.Version).Add("kvstore_cluster", $"{cluster}");
    }

    /// <summary>
    /// Monitors compare used memory with <c>maxmemory</c>, so it is the size of a bucket that has a limit, and otherwise the
    /// resident set. The allocator is the managed heap, as of the last garbage collection.
    /// </summary>
    public void Memory(InfoText text, ScriptUsage scripts, long clientBytes, BucketDefinition? bucket, BucketSize size)
    {
        var resident = Environment.WorkingSet;
        var heap = GC.GetGCMemoryInfo();
        var allocated = heap.HeapSizeBytes - heap.FragmentedBytes;
        var isLimited = bucket is { MaxBytes: > 0 };
        var used = isLimited ? size.Bytes : resident;
        var peak = Math.Max(used, isLimited ? size.PeakBytes : PeakResident());
        text.Size("used_memory", used).Size("used_memory_rss", resident).Size("used_memory_peak", peak)
            .Fraction("used_memory_peak_perc", peak == 0 ? 100 : 100.0 * used / peak, "%").Zero("used_memory_overhead")
            .Add("used_memory_startup", isLimited ? 0 : _startupMemory).Add("used_memory_dataset", size.Bytes)
            .Fraction("used_memory_dataset_perc", isLimited ? 100 : 0, "%")
            .Add("allocator_allocated", allocated).Add("allocator_active", heap.HeapSizeBytes)
            .Add("allocator_resident", heap.TotalCommittedBytes).Size("total_system_memory", heap.TotalAvailableMemoryBytes)
            .Size("used_memory_lua", 0).Zero("used_memory_vm_eval").Add("used_memory_scripts_eval", scripts.ScriptBytes)
            .Add("number_of_cached_scripts", scripts.Scripts).Add("number_of_functions", scripts.Functions)
            .Add("number_of_libraries", scripts.Libraries).Zero("used_memory_vm_functions").Size("used_memory_vm_total", 0)
            .Add("used_memory_functions", scripts.LibraryBytes)
            .Size("used_memory_scripts", scripts.ScriptBytes + scripts.LibraryBytes)
            .Size("maxmemory", bucket?.MaxBytes ?? 0).Add("maxmemory_policy", MaxMemory.PolicyOf(bucket));
        Overhead("allocator_frag", heap.HeapSizeBytes, allocated);
        Overhead("allocator_rss", heap.TotalCommittedBytes, heap.HeapSizeBytes);
        Overhead("rss_overhead", resident, heap.TotalCommittedBytes);
        Overhead("mem_fragmentation", resident, resident);
        text.Zero("mem_not_counted_for_evict mem_replication_backlog mem_total_replication_buffers mem_clients_slaves")
            .Add("mem_clients_normal", clientBytes).Zero("mem_cluster_links mem_aof_buffer").Add("mem_allocator", "dotnet-gc")
            .Zero("active_defrag_running lazyfree_pending_objects lazyfreed_objects");

        void Overhead(string name, long whole, long part) =>
            text.Fraction($"{name}_ratio", part == 0 ? 0 : (double)whole / part).Add($"{name}_bytes", whole - part);
    }

    /// <summary>As in a Redis server that has never written an RDB or AOF file: the storage engine has neither.</summary>
    public void Persistence(InfoText text) => text
        .Zero("loading async_loading current_cow_peak current_cow_size current_cow_size_age").Fraction("current_fork_perc", 0)
        .Zero("current_save_keys_processed current_save_keys_total rdb_changes_since_last_save rdb_bgsave_in_progress")
        .Add("rdb_last_save_time", _startTime).Add("rdb_last_bgsave_status", "ok")
        .Add("rdb_last_bgsave_time_sec", -1).Add("rdb_current_bgsave_time_sec", -1)
        .Zero("rdb_saves rdb_last_cow_size rdb_last_load_keys_expired rdb_last_load_keys_loaded")
        .Zero("aof_enabled aof_rewrite_in_progress aof_rewrite_scheduled")
        .Add("aof_last_rewrite_time_sec", -1).Add("aof_current_rewrite_time_sec", -1).Add("aof_last_bgrewrite_status", "ok")
        .Zero("aof_rewrites aof_rewrites_consecutive_failures").Add("aof_last_write_status", "ok")
        .Zero("aof_last_cow_size module_fork_in_progress module_fork_last_cow_size");

    /// <summary>As in a Redis master that has never had a replica.</summary>
    public void Replication(InfoText text) => text
        .Add("role", "master").Zero("connected_slaves").Add("master_failover_state", "no-failover")
        .Add("master_replid", _runId).Add("master_replid2", new string('0', 40)).Zero("master_repl_offset")
        .Add("second_repl_offset", -1)
        .Zero("repl_backlog_active repl_backlog_size repl_backlog_first_byte_offset repl_backlog_histlen");

    private long PeakResident()
    {
        if (_peak is { } known && runtime.Time.GetElapsedTime(known.ReadAt) < PeakReadEvery) return known.Bytes;
        using var process = Process.GetCurrentProcess();
        var read = _peak = new PeakMemory(process.PeakWorkingSet64, runtime.Time.GetTimestamp());
        return read.Bytes;
    }

    private sealed record PeakMemory(long Bytes, long ReadAt);
}
