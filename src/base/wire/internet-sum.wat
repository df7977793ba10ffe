;; The ones' complement sum of the big-endian 16-bit words of memory[at, end); an odd last byte counts as if a zero followed. Words are
;; read in little-endian order, four bytes at a time: their sum is the same but for its bytes, which are swapped in the end (RFC 1071, section 2).
(module
  (import "own" "memory" (memory 0))
  (func (export "sum") (param $at i32) (param $end i32) (result i32)
    (local $sum i64)
    (local $folded i32)
    (local $first v128)
    (local $second v128)
    ;; Sums of the first and of the second four bytes of each eight.
    (local $even v128)
    (local $odd v128)
    (loop $blocks
      (if (i32.le_u (i32.add (local.get $at) (i32.const 32)) (local.get $end)) (then
        (local.set $first (v128.load offset=0 align=1 (local.get $at)))
        (local.set $second (v128.load offset=16 align=1 (local.get $at)))
        (local.set $even (i64x2.add (local.get $even) (v128.and (local.get $first) (v128.const i64x2 0xffffffff 0xffffffff))))
        (local.set $odd (i64x2.add (local.get $odd) (i64x2.shr_u (local.get $first) (i32.const 32))))
        (local.set $even (i64x2.add (local.get $even) (v128.and (local.get $second) (v128.const i64x2 0xffffffff 0xffffffff))))
        (local.set $odd (i64x2.add (local.get $odd) (i64x2.shr_u (local.get $second) (i32.const 32))))
        (local.set $at (i32.add (local.get $at) (i32.const 32)))
        (br $blocks))))
    (local.set $even (i64x2.add (local.get $even) (local.get $odd)))
    (local.set $sum (i64.add (i64x2.extract_lane 0 (local.get $even)) (i64x2.extract_lane 1 (local.get $even))))
    (loop $words
      (if (i32.le_u (i32.add (local.get $at) (i32.const 4)) (local.get $end)) (then
        (local.set $sum (i64.add (local.get $sum) (i64.load32_u align=1 (local.get $at))))
        (local.set $at (i32.add (local.get $at) (i32.const 4)))
        (br $words))))
    (if (i32.le_u (i32.add (local.get $at) (i32.const 2)) (local.get $end)) (then
      (local.set $sum (i64.add (local.get $sum) (i64.load16_u align=1 (local.get $at))))
      (local.set $at (i32.add (local.get $at) (i32.const 2)))))
    (if (i32.lt_u (local.get $at) (local.get $end)) (then
      (local.set $sum (i64.add (local.get $sum) (i64.load8_u (local.get $at))))))
    (local.set $sum (i64.add (i64.and (local.get $sum) (i64.const 0xffff)) (i64.shr_u (local.get $sum) (i64.const 16))))
    (local.set $sum (i64.add (i64.and (local.get $sum) (i64.const 0xffff)) (i64.shr_u (local.get $sum) (i64.const 16))))
    (local.set $sum (i64.add (i64.and (local.get $sum) (i64.const 0xffff)) (i64.shr_u (local.get $sum) (i64.const 16))))
    (local.set $sum (i64.add (i64.and (local.get $sum) (i64.const 0xffff)) (i64.shr_u (local.get $sum) (i64.const 16))))
    (local.set $folded (i32.wrap_i64 (local.get $sum)))
    (i32.or
      (i32.shl (i32.and (local.get $folded) (i32.const 0xff)) (i32.const 8))
      (i32.shr_u (local.get $folded) (i32.const 8)))))
