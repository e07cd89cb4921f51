using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json.Serialization.Metadata;

namespace KvStore.Client.Values;

/// <summary>
/// A contract modifier. System.Text.Json writes a stack from the top, and pushes the items in that order when it reads. This
/// reverses the stack after the read, so the stored form stays the same.
/// </summary>
internal static class StackOrder
{
    public static void AddTo(JsonTypeInfo contract)
    {
        if (contract.Kind != JsonTypeInfoKind.Enumerable || !IsStack(contract.Type)) return;
        var reverse = typeof(StackOrder).GetMethod(nameof(Reverse), BindingFlags.Static | BindingFlags.NonPublic)!
            .MakeGenericMethod(contract.ElementType!).CreateDelegate<Action<object>>();
        contract.OnDeserialized = reverse + contract.OnDeserialized;
    }

    private static bool IsStack(Type? type)
    {
        if (type is null) return false;
        var definition = type.IsGenericType ? type.GetGenericTypeDefinition() : type;
        return definition == typeof(Stack<>) || definition == typeof(ConcurrentStack<>) || definition == typeof(Stack)
            || IsStack(type.BaseType);
    }

    private static void Reverse<TItem>(object stack)
    {
        TItem[] items = [.. ((IEnumerable)stack).Cast<TItem>()];
        switch (stack)
        {
            case Stack<TItem> generic:
                generic.Clear();
                Array.ForEach(items, generic.Push);
                break;
            case ConcurrentStack<TItem> concurrent:
                concurrent.Clear();
                concurrent.PushRange(items);
                break;
            case Stack untyped:
                untyped.Clear();
                foreach (var item in items) untyped.Push(item);
                break;
        }
    }
}
