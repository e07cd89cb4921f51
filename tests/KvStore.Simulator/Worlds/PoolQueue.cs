using System.Reflection;
using System.Runtime.CompilerServices;

namespace KvStore.Simulator.Worlds;

/// <summary>
/// Lets one pool thread run the pool's work items without returning to the pool, and keeps other threads from stealing its
/// continuations. .NET has no API for either, so this uses its internals. Owned by the pool thread that creates it.
/// </summary>
internal sealed class PoolQueue
{
    private const string QueueType = "System.Threading.ThreadPoolWorkQueue, System.Private.CoreLib";
    private const string LocalsType = "System.Threading.ThreadPoolWorkQueueThreadLocals, System.Private.CoreLib";
    private const BindingFlags Any = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Static | BindingFlags.Instance;

    private static readonly Type StealableQueues = Type.GetType(QueueType)!.GetNestedType("WorkStealingQueueList", Any)!;

    private readonly object _queue = typeof(ThreadPool).GetField("s_workQueue", Any)!.GetValue(null)!;
    private readonly object _locals;

    /// <summary>The pool divides by the number of stealable queues, so one must outlive its idle threads.</summary>
    static PoolQueue()
    {
        var add = StealableQueues.GetMethod("Add", Any)!;
        add.Invoke(null, [Activator.CreateInstance(add.GetParameters()[0].ParameterType, nonPublic: true)]);
    }

    public PoolQueue()
    {
        _locals = _queue.GetType().GetMethod("GetOrCreateThreadLocals", Any)!.Invoke(_queue, null)!;
        var own = _locals.GetType().GetField("workStealingQueue", Any)!.GetValue(_locals);
        StealableQueues.GetMethod("Remove", Any)!.Invoke(null, [own]);
    }

    /// <summary>Runs work items, in the pool's order, until none is left.</summary>
    public void Drain()
    {
        var thread = Thread.CurrentThread;
        var missedSteal = false;
        while (true)
        {
            ResetThreadPoolThread(null, thread);
            if (Dequeue(_queue, _locals, ref missedSteal) is not { } item) return;
            DispatchWorkItem(null, item, thread);
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern object? Dequeue(
        [UnsafeAccessorType(QueueType)] object queue, [UnsafeAccessorType(LocalsType)] object locals, ref bool missedSteal);

    [UnsafeAccessor(UnsafeAccessorKind.StaticMethod)]
    private static extern void DispatchWorkItem([UnsafeAccessorType(QueueType)] object? type, object item, Thread thread);

    [UnsafeAccessor(UnsafeAccessorKind.StaticMethod)]
    private static extern void ResetThreadPoolThread(ExecutionContext? type, Thread thread);
}
